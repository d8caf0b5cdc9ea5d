package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.Step;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableAltered;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableCreated;
import dev.marmot.sqlite.file.ddl.SchemaConflict;
import dev.marmot.sqlite.file.kept.KeptRows;
import dev.marmot.sqlite.schema.NameIds;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Texts of the schema that gave way to others, in the conflict log: as the row of {@code
 * sqlite_schema} that they were. Pure functions of a connection.
 */
public final class LostText {
  /** Table of such an entry. */
  public static final String TABLE = "sqlite_schema";

  private static final TableShape SHAPE =
      new TableShape(TABLE, false, List.of("name"), List.of("sql", "why"));

  private LostText() {}

  /**
   * Keeps one; in the transaction of the change.
   *
   * @param by the later one of the two changes
   */
  static void keep(
      Connection connection,
      StoreOptions options,
      SchemaConflict conflict,
      SchemaChange by,
      OrderedSchema change)
      throws SQLException {
    long hash = NameIds.of(conflict.object() + "\n" + conflict.sql() + "\n" + conflict.reason());
    List<SqliteValue> row = row(connection, conflict);
    RowImage text = new RowImage(SHAPE, row.subList(0, 1), row.subList(1, 3), false, false, hash);
    boolean own = !conflict.sql().isEmpty() && says(by, conflict.sql());
    // As rows are known whose table is not here.
    RowKey key = new RowKey(TABLE, ByteBuffer.allocate(Long.BYTES).putLong(hash).array());
    try (KeptRows kept = new KeptRows(connection, options.clock(), options.conflictRows())) {
      kept.conflicts()
          .add(
              key,
              new Conflict(
                  text,
                  own ? change.origin() : 0,
                  own ? 0 : change.origin(),
                  change.position(),
                  Reason.SCHEMA));
    }
  }

  /** Whether the text is one that the later change brought. */
  private static boolean says(SchemaChange change, String sql) {
    for (Step step : change.steps()) {
      if ((step instanceof ObjectSet set && set.object().sql().equals(sql))
          || (step instanceof TableCreated created && created.table().sql().contains(sql))
          || (step instanceof TableAltered altered && altered.after().sql().contains(sql))) {
        return true;
      }
    }
    return false;
  }

  /** Texts are bytes of the file's encoding. */
  private static List<SqliteValue> row(Connection connection, SchemaConflict conflict)
      throws SQLException {
    List<SqliteValue> row = new ArrayList<>();
    try (Query query = new Query(connection, "SELECT ?1,?2,?3")) {
      query
          .bind(1, conflict.object())
          .bind(2, conflict.sql())
          .bind(3, conflict.reason())
          .forEach(values -> row.addAll(values.values(0, 3)));
    }
    return row;
  }
}
