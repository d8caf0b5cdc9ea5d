package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqlConsumer;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Finds the keys under which a file and its mirror differ, while both are being written. So a key
 * is only a suspect. Each statement reads a slice, since a long reader lets both logs grow.
 * Confined to one thread.
 */
public final class MirrorScan implements AutoCloseable {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);
  private static final Duration SLICE = Duration.ofMillis(25);
  private static final long FIRST_ROWS = 16;
  private static final long MOST_ROWS = 20_000;

  private final Connection connection;
  private final BooleanSupplier goesOn;

  private MirrorScan(Connection connection, BooleanSupplier goesOn) {
    this.connection = connection;
    this.goesOn = goesOn;
  }

  /** Asks {@code goesOn} before each slice. */
  public static MirrorScan open(Path file, Path mirror, BooleanSupplier goesOn)
      throws SQLException {
    Connection connection = new DatabaseFile(file, LOCK_WAIT).connectReadOnly();
    try (Query attach = new Query(connection, "ATTACH ?1 AS " + DifferenceSql.SNAPSHOT)) {
      attach.bind(1, mirror.toAbsolutePath().toString()).update();
      return new MirrorScan(connection, goesOn);
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** For a table that both declare alike. */
  public void compare(TableSchema table, SqlConsumer<List<SqliteValue>> suspects)
      throws SQLException {
    DifferenceColumns both = new DifferenceColumns(table, table, "", false);
    String sameKey = both.keysEqual("m", both.liveKeys, "s", both.snapshotKeys);
    String sameRow =
        both.keysEqual("s", both.snapshotKeys, "m", both.liveKeys) + " AND " + both.columnsEqual();
    scan(table, both.liveTable(), "m", both.snapshotTable() + " AS s WHERE " + sameRow, suspects);
    scan(table, both.snapshotTable(), "s", both.liveTable() + " AS m WHERE " + sameKey, suspects);
  }

  private void scan(
      TableSchema table,
      String from,
      String alias,
      String partner,
      SqlConsumer<List<SqliteValue>> suspects)
      throws SQLException {
    List<String> keys = RowReader.keyNames(table);
    String unmatched =
        "SELECT %s FROM %s AS %s WHERE NOT EXISTS(SELECT 1 FROM %s) AND %s"
            .formatted(
                DifferenceColumns.columns(alias, keys),
                from,
                alias,
                partner,
                RowReader.hasKey(table, alias));
    Optional<String> rowid =
        switch (table.keyKind()) {
          case WITHOUT_ROWID -> Optional.empty();
          case DECLARED -> table.rowidName();
          default -> Optional.of(keys.getFirst());
        };
    if (rowid.isEmpty()) {
      try (Query all = new Query(connection, unmatched)) {
        report(all, keys.size(), suspects);
      }
      return;
    }
    String column = DifferenceColumns.column(alias, rowid.get());
    try (Query slice =
            new Query(connection, "%s AND %s BETWEEN ?1 AND ?2".formatted(unmatched, column));
        Query end =
            new Query(
                connection,
                "SELECT %1$s FROM %2$s AS %3$s WHERE %1$s>=?1 ORDER BY 1 LIMIT 1 OFFSET ?2"
                    .formatted(column, from, alias))) {
      long rows = FIRST_ROWS;
      for (long first = Long.MIN_VALUE, last = 0;
          last != Long.MAX_VALUE && goesOn.getAsBoolean();
          first = last + 1) {
        long began = System.nanoTime();
        last = end.bind(1, first).bind(2, rows).number(Long.MAX_VALUE);
        report(slice.bind(1, first).bind(2, last), keys.size(), suspects);
        rows =
            Math.clamp(
                System.nanoTime() - began < SLICE.toNanos() ? rows * 2 : rows / 2, 1, MOST_ROWS);
      }
    }
  }

  private void report(Query query, int arity, SqlConsumer<List<SqliteValue>> suspects)
      throws SQLException {
    query.whileTrue(
        row -> {
          suspects.accept(row.values(0, arity));
          return goesOn.getAsBoolean();
        });
  }

  @Override
  public void close() throws SQLException {
    connection.close();
  }
}
