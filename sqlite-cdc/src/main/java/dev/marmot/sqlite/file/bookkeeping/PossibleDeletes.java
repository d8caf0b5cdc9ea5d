package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Decides the rows of the change log that name a row which a REPLACE may have displaced: each is a
 * delete if the row is gone, and otherwise nothing. That holds only until Marmot itself writes the
 * table, so the answer is written into the log before. Confined to the thread of its connection.
 */
public final class PossibleDeletes implements AutoCloseable {
  private static final String BETWEEN =
      " FROM main.__marmot_change_log WHERE seq>?1 AND seq<=?2 AND tbl>" + HookSql.POSSIBLE;

  /** A statement's insert follows its possible deletes within so many rows of the log. */
  private static final int STATEMENT_ROWS = 32;

  private final Connection connection;
  private final Map<Long, TableSchema> tables = new HashMap<>();
  private final Map<Long, Query> lookups = new HashMap<>();
  private final Map<Long, Query> updates = new HashMap<>();
  private final Query first;
  private final Query numbers;

  PossibleDeletes(Connection connection, DatabaseSchema schema) throws SQLException {
    this.connection = connection;
    this.first = new Query(connection, "SELECT min(seq)" + BETWEEN);
    this.numbers = new Query(connection, "SELECT DISTINCT tbl-" + HookSql.POSSIBLE + BETWEEN);
    schema.tables().values().forEach(table -> tables.put(table.id(), table));
  }

  /** Settles all of the log. In a write transaction. */
  public static void settleAll(Connection connection, SchemaReader reader) throws SQLException {
    try (Query any = new Query(connection, "SELECT min(seq)" + BETWEEN)) {
      if (any.bind(1, 0).bind(2, Long.MAX_VALUE).number(0) == 0) {
        return;
      }
    }
    try (PossibleDeletes all = new PossibleDeletes(connection, reader.read(connection))) {
      all.settle(0, Long.MAX_VALUE);
    }
  }

  /** Whether the row that this row of the log names has been displaced. */
  boolean isDelete(long number, long seq) throws SQLException {
    return tables.containsKey(number)
        && prepared(lookups, number, "SELECT %s FROM main.__marmot_change_log WHERE seq=?1")
                .bind(1, seq)
                .number(1)
            == 0;
  }

  /** The first unsettled row in a range of the log; 0 if there is none. */
  public long first(long after, long upTo) throws SQLException {
    return first.bind(1, after).bind(2, upTo).number(0);
  }

  /**
   * Makes each in a range of the log an ordinary delete, or a row of no table. In a write
   * transaction.
   */
  public void settle(long after, long upTo) throws SQLException {
    List<Long> found = new ArrayList<>();
    numbers.bind(1, after).bind(2, upTo).forEach(row -> found.add(row.number(0)));
    found.retainAll(tables.keySet());
    String sql =
        "UPDATE main.__marmot_change_log SET tbl=CASE WHEN %s THEN ?4 ELSE ?3 END, mark=mark+"
            + HookSql.DELETED
            + " WHERE seq>?1 AND seq<=?2 AND tbl=?3+"
            + HookSql.POSSIBLE;
    for (long number : found) {
      prepared(updates, number, sql)
          .bind(1, after)
          .bind(2, upTo)
          .bind(3, number)
          .bind(4, Hooks.NO_TABLE)
          .update();
    }
  }

  /**
   * @param sql with a place for the condition that the logged row was not displaced
   */
  private Query prepared(Map<Long, Query> cache, long number, String sql) throws SQLException {
    Query query = cache.get(number);
    if (query == null) {
      TableSchema table = Objects.requireNonNull(tables.get(number));
      String exists =
          "(EXISTS(SELECT 1 FROM main.%s WHERE %s) OR %s)"
              .formatted(Sql.quote(table.name()), RowReader.isLogged(table), isReplaced(table));
      query = new Query(connection, sql.formatted(exists));
      cache.put(number, query);
    }
    return query;
  }

  /** A REPLACE under the same key is an update, whatever becomes of its row later. */
  private static String isReplaced(TableSchema table) {
    String sameKey =
        IntStream.range(0, RowReader.keyArity(table))
            .mapToObj(it -> " AND next.k%1$d IS __marmot_change_log.k%1$d".formatted(it))
            .collect(Collectors.joining());
    return """
      ifnull((SELECT 1%s FROM main.__marmot_change_log AS next
      WHERE next.seq>__marmot_change_log.seq AND next.seq<=__marmot_change_log.seq+%d
      AND next.tbl<0 AND abs(next.tbl)%%%d=%d ORDER BY next.seq LIMIT 1),0)"""
        .formatted(sameKey, STATEMENT_ROWS, HookSql.RESENT, table.id());
  }

  @Override
  public void close() throws SQLException {
    for (Collection<Query> queries :
        List.of(lookups.values(), updates.values(), List.of(first, numbers))) {
      for (Query query : queries) {
        query.close();
      }
    }
  }
}
