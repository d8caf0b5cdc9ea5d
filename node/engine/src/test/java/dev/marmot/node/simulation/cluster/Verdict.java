package dev.marmot.node.simulation.cluster;

import com.google.common.base.Throwables;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import dev.marmot.node.simulation.oracle.Finding;
import dev.marmot.node.simulation.oracle.RunLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The result of one schedule.
 *
 * @param failure what no expected failure explains
 */
record Verdict(Mix mix, RunLog log, Optional<String> failure) {
  private static final Path MEMORY = Path.of("/dev/shm");

  /** Runs a schedule, on a file system in memory if there is one: syncs are simulated anyway. */
  static Verdict of(Mix mix, Consumer<String> trace) {
    try {
      Path directory =
          Files.isWritable(MEMORY) && MEMORY.toFile().getUsableSpace() > 2L << 30
              ? Files.createTempDirectory(MEMORY, "marmot")
              : Files.createTempDirectory("marmot");
      try {
        return run(mix, directory, trace);
      } finally {
        MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Verdict run(Mix mix, Path directory, Consumer<String> trace) {
    RunLog log = new RunLog(trace);
    try (Simulator simulator = new Simulator(mix, directory, log)) {
      List<Finding> findings = simulator.run();
      return new Verdict(
          mix, log, findings.stream().findFirst().map(it -> it + " (of " + findings.size() + ")"));
    } catch (RuntimeException | AssertionError e) {
      trace.accept(Throwables.getStackTraceAsString(e));
      return new Verdict(mix, log, Optional.of(e.toString()));
    }
  }

  @Override
  public String toString() {
    return "seed %d, course %s: %s".formatted(mix.seed(), log.checksum(), failure.orElse("passed"));
  }
}
