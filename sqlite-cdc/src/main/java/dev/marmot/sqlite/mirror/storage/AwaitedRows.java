package dev.marmot.sqlite.mirror.storage;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The rows that a replay has removed because another row took their unique value, and whose own
 * change has not come yet. They wait in a temporary table, since a reordered list can have
 * millions. Confined to one thread.
 */
final class AwaitedRows implements AutoCloseable {
  private final WriteSide side;
  private final Query add;
  private final Query forget;
  private final Query all;
  private long count;

  AwaitedRows(WriteSide side) throws SQLException {
    this.side = side;
    Statements.execute(
        side.connection(),
        "CREATE TEMP TABLE __marmot_awaited(tbl TEXT, k BLOB, image BLOB, UNIQUE(tbl, k))");
    add = new Query(side.connection(), "INSERT INTO temp.__marmot_awaited VALUES(?1, ?2, ?3)");
    forget = new Query(side.connection(), "DELETE FROM temp.__marmot_awaited WHERE tbl=? AND k=?");
    all = new Query(side.connection(), "SELECT image FROM temp.__marmot_awaited");
  }

  boolean any() {
    return count > 0;
  }

  void remove(ReplicaRow row) throws SQLException {
    count +=
        withKey(add, row.image()).bind(3, ChangeSetCodec.encode(List.of(row.image()))).update();
    row.delete();
  }

  /** The feed has a change of this row. */
  void changed(RowImage image) throws SQLException {
    if (any() && side.tables().named(image.table()) != null) {
      count -= withKey(forget, image).update();
    }
  }

  /** Hands out each row as it was, and forgets it. */
  void drain(Consumer<RowImage> action) throws SQLException {
    all.forEach(row -> ChangeSetCodec.decode(row.bytes(0)).forEach(action));
    Statements.execute(side.connection(), "DELETE FROM temp.__marmot_awaited");
    count = 0;
  }

  private Query withKey(Query query, RowImage image) throws SQLException {
    TableWriter table = Objects.requireNonNull(side.tables().named(image.table()));
    return query.bind(1, table.schema().name()).bind(2, table.keys().encode(image.key()));
  }

  @Override
  public void close() throws SQLException {
    try (add;
        forget) {
      all.close();
    }
  }
}
