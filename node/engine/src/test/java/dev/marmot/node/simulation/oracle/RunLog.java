package dev.marmot.node.simulation.oracle;

import java.nio.charset.StandardCharsets;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.zip.CRC32;

/** What happens in one run: a line for each event, a checksum of the lines, and counts. */
public final class RunLog {
  private final Consumer<String> lines;
  private final CRC32 checksum = new CRC32();
  private final SortedMap<String, Long> counts = new TreeMap<>();

  public RunLog(Consumer<String> lines) {
    this.lines = lines;
  }

  public void note(String line) {
    checksum.update(line.getBytes(StandardCharsets.UTF_8));
    lines.accept(line);
  }

  public void count(String event, long times) {
    if (times > 0) {
      counts.merge(event, times, Long::sum);
    }
  }

  /** Equal for two runs that took the same course. */
  public String checksum() {
    return "%08x".formatted(checksum.getValue());
  }

  public SortedMap<String, Long> counts() {
    return counts;
  }
}
