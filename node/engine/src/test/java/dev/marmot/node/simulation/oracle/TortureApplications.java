package dev.marmot.node.simulation.oracle;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Runs the {@link Applications} on the files of real nodes, for {@code scripts/torture --mixed}. It
 * reads one command per line, and ends each reply with an empty line. Between {@code begin} and
 * {@code pause} it writes.
 */
public final class TortureApplications {
  private static final long MOST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  private final RandomGenerator random;

  /** Separate, so that a seed gives each round the same workloads whatever the timing is. */
  private final RandomGenerator mixes;

  private final RunLog log = new RunLog(line -> System.err.println(Instant.now() + " " + line));
  private final Applications applications;
  private List<Commit> marked = List.of();
  private boolean writing;

  private TortureApplications(long seed, List<Path> files) {
    random = new SplittableRandom(seed);
    mixes = new SplittableRandom(~seed);
    applications = new Applications(files, EnumSet.allOf(Workload.class), random, log);
  }

  /** The arguments are a seed and the three files, which it creates. */
  public static void main(String[] arguments) throws IOException {
    new TortureApplications(
            Long.parseLong(arguments[0]), Stream.of(arguments).skip(1).map(Path::of).toList())
        .serve(new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)));
  }

  private void serve(BufferedReader commands) throws IOException {
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      log.note("driver: " + line);
      String[] words = line.split(" ", 2);
      answer(words[0], Integer.parseInt(words[1])).forEach(System.out::println);
      System.out.println();
      while (writing && !commands.ready()) {
        int node = 1 + random.nextInt(Applications.NODES);
        applications.read(node);
        applications.write(node);
        LockSupport.parkNanos(random.nextLong(MOST_PAUSE_NANOS)); // sets the rate of the load
      }
    }
    applications.close();
  }

  private Collection<?> answer(String command, int node) {
    Round round = applications.round();
    switch (command) {
      case "counters" -> {
        return Workload.COUNTER_COLUMNS;
      }
      case "begin" -> {
        Set<Workload> workloads = Workload.draw(mixes);
        applications.begin(workloads, node);
        round.lags();
        writing = true;
        return workloads;
      }
      case "pause" -> writing = false;
      case "mark" -> marked = List.copyOf(round.commits);
      case "confirm" -> marked.forEach(round::confirmed);

      case "primary" -> round.primary(node);
      case "fenced" -> round.fenced(node);

      case "whole" -> round.wholeUpdates.add(new Round.WholeUpdate(node, "", ""));
      case "judge" -> {
        return applications.judge();
      }
      case "counts" -> {
        return log.counts().entrySet();
      }
      default -> throw new IllegalArgumentException("unknown command " + command);
    }
    return List.of();
  }
}
