package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.SentRowids;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Resends the rows whose rowids each node has chosen for itself, before the cluster had a primary
 * that sends them. Small steps let the application's commits pass. Confined to the origin thread,
 * and to one term.
 */
final class RowidResend {
  private static final int STEP = 1_000;

  private final Connection connection;
  private final Set<Long> finished = new HashSet<>();
  private boolean noted;
  private boolean over;
  private long table;
  private long next;

  RowidResend(Connection connection) throws SQLException {
    this.connection = connection;
    noted = SentRowids.areAll(connection);
    // The files of a new cluster are copies of each other.
    over =
        noted
            || Statements.number(
                    connection,
                    "SELECT window_start<=0 AND NOT EXISTS(SELECT 1 FROM main.__marmot_writers) FROM main.__marmot_state")
                == 1;
  }

  /** Whether {@link #step} has something to do. */
  boolean isDue(DatabaseSchema schema) {
    over = over || nextTable(schema).isEmpty();
    return !over;
  }

  /** Whether all rows are logged, and the order log has not said so yet. */
  boolean isNews() throws SQLException {
    noted = noted || (over && SentRowids.areAll(connection));
    return over && !noted;
  }

  private Optional<TableSchema> nextTable(DatabaseSchema schema) {
    return schema.tables().values().stream()
        .filter(it -> it.keyKind() == TableSchema.KeyKind.DECLARED && !finished.contains(it.id()))
        .min(Comparator.comparingLong(TableSchema::id));
  }

  /**
   * Logs the next keys, in a write transaction.
   *
   * @return what to run once that is committed
   */
  Runnable step(DatabaseSchema schema) throws SQLException {
    TableSchema present = nextTable(schema).orElseThrow();
    String rowid = Sql.quote(present.name()) + "." + Sql.quote(present.rowidName().orElseThrow());
    long from = present.id() == table ? next : Long.MIN_VALUE;
    String rest = " WHERE %1$s>=%2$d ORDER BY %1$s LIMIT ".formatted(rowid, from);
    Statements.execute(connection, HookSql.logAllKeys(present, HookSql.ROWID_MARK) + rest + STEP);
    try (Query behind =
        new Query(
            connection,
            "SELECT %s FROM main.%s%s1 OFFSET %d"
                .formatted(rowid, Sql.quote(present.name()), rest, STEP))) {
      long first = behind.number(Long.MIN_VALUE);
      return () -> {
        table = present.id();
        next = first;
        if (first == Long.MIN_VALUE) {
          finished.add(table);
        }
      };
    }
  }
}
