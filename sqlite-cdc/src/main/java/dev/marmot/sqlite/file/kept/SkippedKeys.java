package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqlConsumer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Pending keys that a foreign image was kept away from: the local write has not seen it. Confined
 * to the thread of its connection.
 */
public final class SkippedKeys implements AutoCloseable {
  private final Query all;
  private final Query one;
  private final Query add;
  private final Query remove;
  private boolean any;

  public SkippedKeys(Connection connection) throws SQLException {
    all = new Query(connection, "SELECT tbl,k FROM main.__marmot_skipped");
    one = new Query(connection, "SELECT 1 FROM main.__marmot_skipped WHERE tbl=?1 AND k=?2");
    add = new Query(connection, "INSERT OR IGNORE INTO main.__marmot_skipped VALUES(?1,?2)");
    remove = new Query(connection, "DELETE FROM main.__marmot_skipped WHERE tbl=?1 AND k=?2");
  }

  void begin(boolean found) {
    any = found;
  }

  boolean any() {
    return any;
  }

  /** The visitor may remove its key. */
  public void forEach(SqlConsumer<RowKey> visitor) throws SQLException {
    if (any) {
      all.forEach(row -> visitor.accept(new RowKey(row.text(0), row.bytes(1))));
    }
  }

  public boolean contains(RowKey key) throws SQLException {
    return any && Images.bind(one, key).number(0) != 0;
  }

  public void add(RowKey key) throws SQLException {
    any = true;
    Images.bind(add, key).update();
  }

  public void remove(RowKey key) throws SQLException {
    if (any) {
      Images.bind(remove, key).update();
    }
  }

  @Override
  public void close() throws SQLException {
    for (Query query : List.of(all, one, add, remove)) {
      query.close();
    }
  }
}
