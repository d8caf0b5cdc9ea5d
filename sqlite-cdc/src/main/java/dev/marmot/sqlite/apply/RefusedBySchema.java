package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongPredicate;

/** Finds the ordered rows that a schema change refuses. Confined to its transaction. */
record RefusedBySchema(ApplyTransaction tx, WriteSide side, MigrationState migration) {
  List<RowImage> find(int origin, LongPredicate unseen) throws SQLException {
    MergeTarget target = tx.merging();
    Map<Long, RowImage> found = new LinkedHashMap<>();
    tx.forEachWaiting(
        origin,
        held -> {
          RowImage row = tx.row(held.image()).image().content();
          found.put(row.keyHash(), row);
        });
    Set<Long> checked = migration.tablesWithNewChecks();
    for (TableSchema schema : side.tables().schema().tables().values()) {
      if (checked.contains(schema.identity())) {
        TableWriter table = Objects.requireNonNull(side.tables().named(schema.name()));
        try (RowReader reader = new RowReader(side.connection(), schema, LargeValues.COMPARED);
            Query all = new Query(side.connection(), reader.selectAll())) {
          all.forEach(
              next -> {
                StoredRow stored = reader.read(next);
                if (!stored.key().contains(SqliteValue.Null.NULL)) {
                  long hash = table.keys().keyHash(table.keys().encode(stored.key()));
                  ReplicaRow row = unseen.test(hash) ? tx.row(table.image(stored, hash)) : null;
                  if (row != null && row.findsValues() && target.violatesCheck(row)) {
                    found.put(hash, table.image(stored, hash));
                  }
                }
              });
        }
      }
    }
    return found.values().stream().filter(row -> target.groups(tx.row(row)).isPresent()).toList();
  }
}
