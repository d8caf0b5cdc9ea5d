package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.RunningWork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Where a person reads. Immutable.
 *
 * @param columns its width, at least 10
 */
record Terminal(int columns) {
  /** Goes to the beginning of the line, and clears it. */
  static final String LINE_ANEW = "\r\033[K";

  /** Goes to the upper left corner, and clears what is below. */
  static final String SCREEN_ANEW = "\033[H\033[J";

  private static final int BAR = 24;
  private static final String MORE = "...";

  /** Cuts the lines that are too long. */
  String fit(String text) {
    return Stream.of(text.split("\n", -1))
        .map(
            line ->
                line.codePointCount(0, line.length()) <= columns
                    ? line
                    : line.substring(0, line.offsetByCodePoints(0, columns - MORE.length())) + MORE)
        .collect(Collectors.joining("\n"));
  }

  /** How far long work is, with a bar where its end is known. */
  static String progress(RunningWork work) {
    if (work.getTotal() == 0) {
      return work.getStep();
    }
    double part = Math.min(1, (double) work.getDone() / work.getTotal());
    int full = (int) (part * BAR);
    return "[%s%s] %3d %% %s"
        .formatted("#".repeat(full), " ".repeat(BAR - full), (int) (part * 100), work.getStep());
  }

  /** Whether this process writes to a terminal. Without /proc, the launcher's word counts. */
  static boolean isStandardOutput(Map<String, String> variables) {
    try {
      return Files.readSymbolicLink(Path.of("/proc/self/fd/1"))
          .toString()
          .matches("/dev/(pts/|tty|console).*");
    } catch (IOException e) {
      return variables.containsKey("MARMOT_COLUMNS");
    }
  }
}
