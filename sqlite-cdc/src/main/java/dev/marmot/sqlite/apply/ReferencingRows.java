package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds the stored rows that hold INTEGER PRIMARY KEYs by declared foreign keys. Confined to the
 * apply transaction.
 */
record ReferencingRows(RowContext in) {
  /**
   * Each row once.
   *
   * @param keys by the name of their table, in lower case (ASCII)
   */
  List<ReplicaRow> of(Map<String, List<Long>> keys) throws SQLException {
    List<ReplicaRow> found = new ArrayList<>();
    for (TableSchema child : in.side().tables().schema().tables().values()) {
      Set<List<SqliteValue>> rows = new LinkedHashSet<>();
      for (TableSchema.Reference reference : child.references()) {
        List<Long> held = keys.get(Sql.fold(reference.table()));
        if (held != null) {
          addKeys(child, reference.column(), held, rows);
        }
      }
      for (List<SqliteValue> key : rows) {
        TableWriter table = Objects.requireNonNull(in.side().tables().named(child.name()));
        StoredRow stored = table.find(key);
        if (stored != null) {
          long hash = table.keys().keyHash(table.rowKey(stored.key()).canonical());
          found.add(TableRow.of(in, table, table.image(stored, hash)));
        }
      }
    }
    return found;
  }

  /** The plus leaves the keys without an affinity, so that they get the column's. */
  private void addKeys(
      TableSchema child, String column, List<Long> held, Set<List<SqliteValue>> rows)
      throws SQLException {
    List<String> names = RowReader.keyNames(child);
    String sql =
        "SELECT %s FROM main.%s WHERE %s IN (SELECT +value FROM json_each(?1))"
            .formatted(
                names.stream().map(Sql::quote).collect(Collectors.joining(",")),
                Sql.quote(child.name()),
                Sql.quote(column));
    try (Query query = new Query(in.side().connection(), sql)) {
      query.bind(1, held.toString()).forEach(row -> rows.add(row.values(0, names.size())));
    }
  }
}
