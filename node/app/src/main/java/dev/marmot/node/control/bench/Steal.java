package dev.marmot.node.control.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * How long a virtual machine has waited for its host's processors since it was booted. Figures that
 * were taken meanwhile say more of its neighbours than of Marmot. Immutable.
 *
 * @param ticks hundredths of a second, over all processors (proc_stat(5), "steal")
 * @param nanos when that was read
 */
record Steal(long ticks, long nanos) {
  /** From this many percent of a core on, delays are noticeably longer. */
  static final double NOISY = 10;

  private static final int COLUMN = 8;
  private static final double NANOS_A_TICK = 1e7;

  /** Empty where the system does not tell. */
  static Optional<Steal> now() throws IOException {
    Path file = Path.of("/proc/stat");
    return Files.exists(file)
        ? of(Files.readAllLines(file).get(0), System.nanoTime())
        : Optional.empty();
  }

  /** From the first line of that file. */
  static Optional<Steal> of(String line, long nanos) {
    String[] columns = line.split(" +", -1);
    return columns.length > COLUMN
        ? Optional.of(new Steal(Long.parseLong(columns[COLUMN]), nanos))
        : Optional.empty();
  }

  Measurement since(Steal before) {
    return Measurement.of(
        "the host gave to other machines meanwhile",
        100 * (ticks - before.ticks) * NANOS_A_TICK / (nanos - before.nanos),
        Unit.PERCENT_OF_A_CORE);
  }
}
