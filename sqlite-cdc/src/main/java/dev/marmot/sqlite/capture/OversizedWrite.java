package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.SqliteValue;
import java.util.List;
import java.util.Locale;

/**
 * A write of a row that is too large to be sent. Immutable.
 *
 * @param seq its change log row
 */
public record OversizedWrite(String table, List<SqliteValue> key, long bytes, long seq) {
  public OversizedWrite {
    key = List.copyOf(key);
  }

  /** For a client of the application, so without a key that may be a secret. */
  public String describe() {
    String row =
        key.size() == 1 && key.get(0) instanceof SqliteValue.Int id ? "row " + id.value() : "a row";
    return String.format(Locale.ROOT, "%s of table %s (%,d bytes)", row, table, bytes);
  }
}
