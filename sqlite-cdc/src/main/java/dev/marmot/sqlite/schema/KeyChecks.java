package dev.marmot.sqlite.schema;

import com.google.common.collect.Sets;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the tables whose CHECK constraints leave no room for key blocks. Pure functions. */
public final class KeyChecks {
  /** A CHECK that accepts these keys does not bound them in a way that blocks would meet soon. */
  private static final List<Long> SAMPLES = List.of(3_001L, 999_999_999L, 1_000_000_000L);

  private KeyChecks() {}

  /** The names of those among the tables whose keys must have no gaps, for a CHECK or a trigger. */
  public static Set<String> withoutGaps(Connection connection, Map<String, TableSchema> tables)
      throws SQLException {
    return Sets.union(bounded(connection, tables), KeyArithmetic.triggers(tables).keySet());
  }

  /** The names of those among the tables whose INTEGER PRIMARY KEY a CHECK bounds. */
  public static Set<String> bounded(Connection connection, Map<String, TableSchema> tables)
      throws SQLException {
    Set<String> bounded = new HashSet<>();
    for (Map.Entry<String, String> text : texts(connection).entrySet()) {
      TableSchema table = tables.get(text.getKey());
      if (table != null
          && table.keyKind() == TableSchema.KeyKind.ROWID_ALIAS
          && boundKey(connection, table, text.getValue())) {
        bounded.add(table.name());
      }
    }
    return bounded;
  }

  /** The texts of the tables that may have a CHECK, by name. */
  private static Map<String, String> texts(Connection connection) throws SQLException {
    Map<String, String> texts = new HashMap<>();
    try (Query query =
        new Query(
            connection,
            "SELECT name,sql FROM main.sqlite_schema WHERE type='table' AND sql LIKE '%check%'")) {
      query.forEach(row -> texts.put(row.text(0), row.text(1)));
    }
    return texts;
  }

  /**
   * Whether a CHECK on nothing but the key refuses large keys, as {@code CHECK(id=1)} does.
   *
   * @param sql the text of the table, which has an INTEGER PRIMARY KEY
   */
  private static boolean boundKey(Connection connection, TableSchema table, String sql)
      throws SQLException {
    List<Token> tokens = SqlTokens.of(sql);
    for (int at = 0; at + 1 < tokens.size(); at++) {
      if (tokens.get(at).is("CHECK") && tokens.get(at + 1).symbol('(')) {
        List<Token> check = tokens.subList(at + 1, SqlTokens.afterBrackets(tokens, at + 1));
        if (namesOnlyKey(check, table) && refuses(connection, table, SqlTokens.text(sql, check))) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean namesOnlyKey(List<Token> check, TableSchema table) {
    List<String> names =
        check.stream().filter(Token::name).map(it -> Sql.fold(it.value())).toList();
    return names.contains(Sql.fold(table.key().get(0).name()))
        && table.columns().stream().map(Sql::fold).noneMatch(names::contains);
  }

  private static boolean refuses(Connection connection, TableSchema table, String check)
      throws SQLException {
    String sql =
        "SELECT NOT %s FROM (SELECT CAST(?1 AS INTEGER) AS %s) AS %s"
            .formatted(check, Sql.quote(table.key().get(0).name()), Sql.quote(table.name()));
    try (Query query = new Query(connection, sql)) {
      for (long key : SAMPLES) {
        if (query.bind(1, key).number(0) == 1) {
          return true;
        }
      }
      return false;
    } catch (SQLException e) {
      if (SqliteError.isStatementFault(e)) {
        return false; // it needs a generated column, or a function of the application
      }
      throw e;
    }
  }
}
