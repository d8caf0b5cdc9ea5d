package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.kept.HeldRows;
import dev.marmot.sqlite.migration.apply.RemovedRows.LocalRow;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps the rows that a new schema refuses until the author's rows are written: these may replace
 * them or make room. Confined to the transaction of the change.
 *
 * <p>If the author had seen such a row, it waits among the rejected rows until a row of the author
 * replaces it or frees its value.
 */
record ViolatingRows(RowWriters writers, HeldRows held, RemovedRows removed, StoreOptions options)
    implements RowsWithoutRoom {
  @Override
  public Claim claim(MigratedTable table, List<SqliteValue> key) {
    TableSchema before = writers.declared(table);
    return writers.claim(before, writers.hash(before, key));
  }

  @Override
  public void removed(
      MigratedTable table, List<SqliteValue> key, List<SqliteValue> row, String reason) {
    TableSchema before = writers.declared(table);
    List<Long> places = table.columns().stream().map(MigratedColumn::id).toList();
    List<SqliteValue> values = new ArrayList<>();
    for (String column : before.columns()) {
      int place = writers.former(table).column(column).map(c -> places.indexOf(c.id())).orElse(-1);
      values.add(place < 0 ? SqliteValue.Null.NULL : row.get(place));
    }
    RowImage image =
        new RowImage(before.shape(), key, values, false, false, writers.hash(before, key));
    removed.all().add(image);
    Standing standing = writers.claim(before, image.keyHash()).standing();
    if (standing == Standing.PENDING || !options.keeps(SchemaRule.SEEN_ROWS_WAIT)) {
      removed.local().add(new LocalRow(image, image));
      return;
    }
    if (standing == Standing.UNSEEN) {
      removed.unseen().add(image);
    }
    try {
      held.add(image, writers.change().origin(), Held.WAITING);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("keep a row that violates a new constraint", e);
    }
  }
}
