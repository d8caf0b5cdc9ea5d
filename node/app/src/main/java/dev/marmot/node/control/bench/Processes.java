package dev.marmot.node.control.bench;

import dev.marmot.node.control.local.LocalNode;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.regex.Pattern;

/** What the processes of the nodes take. Stateless. */
final class Processes {
  private static final Duration SETTLED = Duration.ofSeconds(10);
  private static final Duration WATCHED = Duration.ofSeconds(10);
  private static final double KIB = 1024;

  /** How the names of the threads of Ratis, of raft-core and of the connections begin. */
  private static final Pattern RAFT = Pattern.compile("n\\d+(@|-raft|-serves)|(to|from)-n");

  private Processes() {}

  /** How long a process takes that only says its version. */
  static double emptyMillis(BenchOptions options) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(options.program());
    command.add("--version");
    long begin = System.nanoTime();
    int code =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor();
    if (code != 0) {
      throw new IllegalStateException(
          "cannot measure: `%s` exited with code %d".formatted(String.join(" ", command), code));
    }
    return (System.nanoTime() - begin) / 1e6;
  }

  static List<Measurement> idle(Rig rig) throws InterruptedException, IOException {
    List<LocalNode> nodes = rig.cluster().nodes();
    Thread.sleep(SETTLED.toMillis()); // what follows a start is no rest
    double before = meanNanos(rig);
    Map<Path, Double> woken = wakeUps(nodes.get(0));
    Thread.sleep(WATCHED.toMillis()); // the time over which rest is measured
    double taken = meanNanos(rig) - before;
    List<Measurement> found = new ArrayList<>();
    found.add(
        Measurement.of(
            "idle: processor time of a node",
            100 * taken / WATCHED.toNanos(),
            Unit.PERCENT_OF_A_CORE));
    Optional<List<String>> status = status(nodes.get(0).process().pid());
    if (status.isPresent()) {
      double resident = number(status.get(), "VmRSS") / KIB;
      found.add(Measurement.of("idle: resident memory", resident, Unit.MEBIBYTES));
      found.add(Measurement.of("idle: threads", number(status.get(), "Threads"), Unit.THREADS));
      double since = since(woken, wakeUps(nodes.get(0)));
      found.add(Measurement.of("idle: wake-ups", since / WATCHED.toSeconds(), Unit.A_SECOND));
    }
    return found;
  }

  static List<Measurement> restart(Rig rig) throws IOException, InterruptedException {
    double took = rig.restartLast().toNanos() / 1e6;
    return List.of(
        Measurement.of(
            "ready again after kill -9", took, Unit.MILLISECONDS, emptyMillis(rig.options())));
  }

  static List<Measurement> join(Rig rig) throws IOException {
    Path source = rig.folder().database(1);
    Path copy = rig.folder().directory().resolve("copy.db");
    long begin = System.nanoTime();
    Files.copy(source, copy);
    try (FileChannel channel = FileChannel.open(copy, StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    double copied = (System.nanoTime() - begin) / 1e6;
    Files.delete(copy);
    double took = rig.cluster().join(rig.options().program()).toNanos() / 1e6;
    return List.of(
        Measurement.of(
            "a new node has the database and is ready", took, Unit.MILLISECONDS, copied));
  }

  /** Processor time that a node has taken since its start, on average. */
  static double meanNanos(Rig rig) {
    return rig.cluster().nodes().stream()
        .mapToLong(node -> node.processorTime().toNanos())
        .average()
        .orElseThrow();
  }

  /** Processor time of each thread of Raft and its connections, on all nodes; by Linux. */
  static Map<Path, Double> raftNanos(Rig rig) throws IOException {
    Map<Path, Double> nanos = new HashMap<>();
    for (LocalNode node : rig.cluster().nodes()) {
      nanos.putAll(perThread(node, Processes::raftNanos));
    }
    return nanos;
  }

  private static double raftNanos(Path thread) throws IOException {
    Path times = thread.resolve("schedstat");
    return RAFT.matcher(Files.readString(thread.resolve("comm"))).lookingAt() && Files.exists(times)
        ? Double.parseDouble(Files.readString(times).split(" ", -1)[0])
        : 0;
  }

  /** What the threads that are there now have added since. */
  static double since(Map<Path, Double> before, Map<Path, Double> now) {
    return now.entrySet().stream()
        .mapToDouble(
            thread -> Math.max(0, thread.getValue() - before.getOrDefault(thread.getKey(), 0.0)))
        .sum();
  }

  /** How often each thread has slept. */
  private static Map<Path, Double> wakeUps(LocalNode node) throws IOException {
    return perThread(
        node,
        thread -> number(Files.readAllLines(thread.resolve("status")), "voluntary_ctxt_switches"));
  }

  /** Reads a number in the folder that Linux has for a thread. */
  private interface Counter {
    double of(Path thread) throws IOException;
  }

  /** Empty where that is not Linux. */
  private static Map<Path, Double> perThread(LocalNode node, Counter counter) throws IOException {
    Map<Path, Double> counts = new HashMap<>();
    Path threads = Path.of("/proc", Long.toString(node.process().pid()), "task");
    if (Files.exists(threads)) {
      try (DirectoryStream<Path> all = Files.newDirectoryStream(threads)) {
        for (Path thread : all) {
          try {
            counts.put(thread, counter.of(thread));
          } catch (IOException e) {
            if (Files.exists(thread)) { // else it has just ended
              throw e;
            }
          }
        }
      }
    }
    return counts;
  }

  /** Empty where that is not Linux. */
  static OptionalDouble residentMebibytes(LocalNode node) throws IOException {
    return status(node.process().pid()).stream()
        .mapToDouble(lines -> number(lines, "VmRSS") / KIB)
        .findAny();
  }

  /** A number in what Linux says of a node, such as Threads. */
  static double statusNumber(LocalNode node, String name) throws IOException {
    return number(status(node.process().pid()).orElseThrow(), name);
  }

  /** What Linux says of a process; empty elsewhere. */
  private static Optional<List<String>> status(long pid) throws IOException {
    Path file = Path.of("/proc", Long.toString(pid), "status");
    return Files.exists(file) ? Optional.of(Files.readAllLines(file)) : Optional.empty();
  }

  private static double number(List<String> status, String name) {
    return status.stream()
        .filter(line -> line.startsWith(name + ":"))
        .mapToDouble(line -> Double.parseDouble(line.replaceAll("\\D", "")))
        .findFirst()
        .orElseThrow();
  }
}
