package dev.marmot.sqlite.hooks;

import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.util.List;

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
}
