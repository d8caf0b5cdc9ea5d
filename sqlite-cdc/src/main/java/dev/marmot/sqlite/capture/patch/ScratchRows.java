package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowList;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjIntConsumer;

/** A list of rows in a temporary database. Not thread-safe. */
public final class ScratchRows implements RowList, AutoCloseable {
  private static final String WHAT = "use a temporary file";

  private final Connection connection = SpillDatabase.open("list(shape, k, image, tag)");
  private final Query insert;
  private final List<TableShape> shapes = new ArrayList<>();

  public ScratchRows() throws SQLException {
    insert = new Query(connection, "INSERT INTO list VALUES(?1,?2,?3,?4)");
  }

  @Override
  public void add(RowImage row, int tag) {
    int shape = shapes.lastIndexOf(row.shape());
    if (shape < 0) {
      shape = shapes.size();
      shapes.add(row.shape());
    }
    try {
      insert
          .bind(1, shape)
          .bind(2, row.keyHash())
          .bind(3, PackedRows.pack(row))
          .bind(4, tag)
          .update();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(WHAT, e);
    }
  }

  @Override
  public void forEach(ObjIntConsumer<RowImage> visitor) {
    try (Query all = new Query(connection, "SELECT shape,k,image,tag FROM list ORDER BY rowid")) {
      all.forEach(
          row ->
              visitor.accept(
                  PackedRows.unpack(row.bytes(2), shapes.get((int) row.number(0)), row.number(1)),
                  (int) row.number(3)));
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(WHAT, e);
    }
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
