package dev.marmot.sqlite.schema;

import java.util.stream.Collectors;

/** Rows with NULL in their primary key: nothing identifies them, so they do not replicate. Pure. */
public final class NullKeys {
  private NullKeys() {}

  /** The condition for the other rows. */
  public static String absent(TableSchema table) {
    return absent(table, "");
  }

  /** The same with a prefix, such as {@code "s."}, before each column. */
  public static String absent(TableSchema table, String prefix) {
    return table.keyKind() != TableSchema.KeyKind.DECLARED
        ? "1"
        : table.key().stream()
            // The + keeps SQLite from scanning an index in place of the table.
            .map(column -> "+" + prefix + Sql.quote(column.name()) + " IS NOT NULL")
            .collect(Collectors.joining(" AND ", "(", ")"));
  }
}
