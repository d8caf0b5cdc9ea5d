package dev.marmot.node.simulation;

import com.google.errorprone.annotations.FormatMethod;
import dev.marmot.sqlite.RowImage;
import java.util.Collection;
import java.util.stream.Collectors;

/**
 * Tells what happens, when asked to by {@code -Dtrace=true}: for whoever looks into one shrunk
 * schedule.
 */
final class Trace {
  static final boolean ON = Boolean.getBoolean("trace");

  private Trace() {}

  @FormatMethod
  static void print(String format, Object... values) {
    if (ON) {
      System.out.println(format.formatted(values));
    }
  }

  /** Rows in short: the key and its token, or "gone". */
  static String rows(Collection<RowImage> rows) {
    return rows.stream().map(Trace::text).collect(Collectors.joining(", ", "[", "]"));
  }

  private static String text(RowImage row) {
    return OpaqueRows.key(row) + (row.tombstone() ? " gone" : "=" + OpaqueRows.token(row));
  }
}
