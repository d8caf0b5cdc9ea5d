package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A key column in SQL. The column's own collation may differ from that of the key's index.
 * Immutable.
 */
record KeyPart(String sql, String collate) {
  static List<KeyPart> of(TableSchema table) {
    if (table.keyKind() == KeyKind.ROWID || table.keyKind() == KeyKind.ROWID_ALIAS) {
      return List.of(new KeyPart(Sql.rowid(table.rowidName().orElseThrow()), ""));
    }
    return table.key().stream()
        .map(column -> new KeyPart(Sql.quote(column.name()), " COLLATE " + column.collation()))
        .toList();
  }

  /** The columns of the change log that hold the key, each after a comma. */
  static String logColumns(List<KeyPart> key) {
    return IntStream.range(0, key.size()).mapToObj(i -> ",k" + i).collect(Collectors.joining());
  }
}
