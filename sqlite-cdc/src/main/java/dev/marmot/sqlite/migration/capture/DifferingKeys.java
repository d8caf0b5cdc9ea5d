package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Keys of rows that changed without being logged, in a temporary table as wide as the change log:
 * there may be any number. Confined to the thread of the connection.
 */
final class DifferingKeys implements AutoCloseable {
  private static final String TABLE = "temp.__marmot_differing";

  private final Connection connection;
  private final String columns;
  private final List<CastQuery> inserts = new ArrayList<>();

  /** The numbers of rebuilt tables without a key: a rowid that differs may name another row now. */
  private final StringJoiner renumbered = new StringJoiner(",", "(", ")");

  /** Begins without any key. */
  DifferingKeys(Connection connection) throws SQLException {
    this.connection = connection;
    this.columns = ChangeLog.keyColumns(connection);
    Statements.execute(connection, "CREATE TABLE " + TABLE + "(tbl," + columns + ",chosen)");
    Statements.execute(
        connection, "CREATE INDEX " + TABLE + "_key ON __marmot_differing(tbl," + columns + ")");
  }

  /** Takes the keys of one table. */
  TableComparison.Sink of(TableSchema table) {
    int arity = RowReader.keyArity(table);
    CastQuery insert =
        new CastQuery(
            connection,
            p ->
                IntStream.range(0, arity)
                    .mapToObj(i -> "," + p.at(i + 1))
                    .collect(
                        Collectors.joining(
                            "",
                            "INSERT INTO %s(tbl%s) VALUES(%d"
                                .formatted(
                                    TABLE,
                                    IntStream.range(0, arity)
                                        .mapToObj(i -> ",k" + i)
                                        .collect(Collectors.joining()),
                                    table.id()),
                            ")")));
    inserts.add(insert);
    return key -> insert.bind(key).update();
  }

  /**
   * The same for a table that was rebuilt. Without its triggers, it has gone on after its largest
   * key, in whatever node's block that is. Such rows may move, unless they are its first seeds.
   */
  TableComparison.Sink ofRebuilt(TableSchema table) throws SQLException {
    TableComparison.Sink keys = of(table);
    if (table.keyKind() == TableSchema.KeyKind.ROWID) {
      renumbered.add(Long.toString(table.id()));
    }
    if (table.numbering() != TableSchema.Numbering.BLOCKS
        || BlockTable.blockOf(connection, table.id()).filter(it -> !it.hasSeeds()).isEmpty()) {
      return keys;
    }
    CastQuery chosen =
        new CastQuery(
            connection,
            p ->
                "INSERT INTO %s(tbl,k0,chosen) VALUES(%d,%s,1)"
                    .formatted(TABLE, table.id(), p.at(1)));
    inserts.add(chosen);
    return new TableComparison.Sink() {
      @Override
      public void add(List<SqliteValue> key) throws SQLException {
        keys.add(key);
      }

      @Override
      public void appended(List<SqliteValue> key) throws SQLException {
        chosen.bind(key).update();
      }
    };
  }

  /** Names of the columns that hold the keys, as in the change log. */
  String columns() {
    return columns;
  }

  /** The condition that a row of the change log, of the table with a number, names none of them. */
  String without(long number) {
    return "NOT EXISTS(SELECT 1 FROM %s AS d WHERE d.tbl=%d AND (%s) IS (%s))"
        .formatted(TABLE, number, columnsOf("d"), columnsOf("__marmot_change_log"));
  }

  private String columnsOf(String table) {
    return table + "." + columns.replace(",", "," + table + ".");
  }

  /**
   * Logs them as changes of the application.
   *
   * @param captured keys that the log names behind this row are sent anyway, but for possible
   *     deletes
   * @param former the same for keys that triggers have logged since the former state
   */
  void log(long captured, long former) throws SQLException {
    Statements.execute(
        connection,
        "UPDATE %1$s SET chosen=NULL WHERE rowid IN (SELECT d.rowid FROM main.__marmot_change_log AS l CROSS JOIN %1$s AS d WHERE l.seq>%2$d AND d.tbl=abs(l.tbl)%%%3$d AND d.k0=l.k0)"
            .formatted(TABLE, former, HookSql.RESENT));
    Statements.execute(
        connection,
        "DELETE FROM %2$s WHERE rowid IN (SELECT d.rowid FROM main.__marmot_change_log CROSS JOIN %2$s AS d WHERE seq>%1$d AND __marmot_change_log.tbl<%6$d AND NOT %8$s AND d.tbl=abs(__marmot_change_log.tbl)%%%3$d AND (%4$s) IS (%5$s)) AND tbl NOT IN %7$s"
            .formatted(
                captured,
                TABLE,
                HookSql.RESENT,
                columnsOf("d"),
                columnsOf("__marmot_change_log"),
                HookSql.POSSIBLE,
                renumbered,
                HookSql.HAS_ROWID_MARK)); // a new term may cancel those
    try (Query insert =
        new Query(
            connection,
            "INSERT INTO main.__marmot_change_log(mark,tbl,%1$s) SELECT iif(tbl IN %5$s,%6$s,%3$s),iif(chosen,-tbl-%4$d,tbl),%1$s FROM %2$s"
                .formatted(
                    columns,
                    TABLE,
                    HookSql.OWN_MARK,
                    HookSql.NUMBERED,
                    renumbered,
                    HookSql.REPLACED_MARK))) {
      StandbyTrigger.bypass(connection, insert::update);
    }
  }

  @Override
  public void close() throws SQLException {
    for (CastQuery insert : inserts) {
      insert.close();
    }
    Statements.execute(connection, "DROP TABLE " + TABLE);
  }
}
