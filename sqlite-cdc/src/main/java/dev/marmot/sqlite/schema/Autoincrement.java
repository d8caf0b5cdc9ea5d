package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.file.db.Query;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Which tables have a key that SQLite chooses by sequence; no pragma tells. Pure functions. */
public final class Autoincrement {
  /** What Marmot adds to a table's text. Nobody spells it so, and SQLite ignores the case. */
  private static final String MARK = " AuToInCrEmEnT";

  /** The same for {@link #withPlainKeyName}. */
  private static final String COLLATE = " CoLlAtE ";

  private static final int CONFLICT_CLAUSE_TOKENS = 3;

  private Autoincrement() {}

  /** The text as the application declared it. */
  public static String unmarked(String sql) {
    return withoutWord(withoutKeyName(sql));
  }

  private static String withoutKeyName(String sql) {
    List<SqlTokens.Token> tokens = sql.contains(COLLATE) ? SqlTokens.of(sql) : List.of();
    for (int at = 2; at + 2 < tokens.size(); at++) {
      SqlTokens.Token column = tokens.get(at - 1);
      if (sql.startsWith(COLLATE, tokens.get(at).start() - 1)
          && tokens.get(at + 1).value().contains("PRIMARY KEY (")
          && tokens.get(at - 2).symbol('(')
          && tokens.get(at + 2).symbol(')')) {
        return sql.substring(0, tokens.get(at - 2).start())
            + sql.substring(column.start(), column.end())
            + sql.substring(tokens.get(at + 2).end());
      }
    }
    return sql;
  }

  private static String withoutWord(String sql) {
    if (!sql.contains(MARK)) {
      return sql;
    }
    return SqlTokens.of(sql).stream()
        .filter(token -> token.is("AUTOINCREMENT") && sql.startsWith(MARK, token.start() - 1))
        .findFirst()
        .map(token -> sql.substring(0, token.start() - 1) + sql.substring(token.end()))
        .orElse(sql);
  }

  /** The text of a table with an INTEGER PRIMARY KEY, with AUTOINCREMENT unless it has that. */
  public static String marked(String sql) {
    List<SqlTokens.Token> tokens = SqlTokens.of(sql);
    if (tokens.stream().anyMatch(token -> token.is("AUTOINCREMENT"))) {
      return sql;
    }
    int at = 0;
    while (!tokens.get(at).is("PRIMARY")) {
      at++;
    }
    at += 2;
    if (tokens.get(at).symbol('(')) {
      at = SqlTokens.afterBrackets(tokens, at) - 1;
    } else {
      at += tokens.get(at).is("ASC") ? 1 : 0;
      at += tokens.get(at).is("ON") ? CONFLICT_CLAUSE_TOKENS : 0;
    }
    int end = tokens.get(at - 1).end();
    return sql.substring(0, end) + MARK + sql.substring(end);
  }

  /**
   * The same, and a PRIMARY KEY clause repeats itself in the name of a collation, which SQLite
   * ignores for the rowid. sqlite-jdbc takes all between the brackets of the last such text for the
   * column's name. A comment would do, too, but Knex cannot parse one, nor a collation without
   * brackets around it.
   */
  public static String withPlainKeyName(String declared) {
    String sql = marked(declared);
    List<SqlTokens.Token> tokens = SqlTokens.of(sql);
    int at = 0;
    while (!tokens.get(at).is("PRIMARY")) {
      at++;
    }
    if (sql.equals(declared) || !tokens.get(at + 2).symbol('(') || !tokens.get(at + 3).name()) {
      return sql;
    }
    SqlTokens.Token column = tokens.get(at + 3);
    String name =
        tokens.get(at - 2).is("CONSTRAINT") ? "CONSTRAINT " + tokens.get(at - 1).value() + " " : "";
    return "%s(%s%s%s)%s"
        .formatted(
            sql.substring(0, column.start()),
            sql.substring(column.start(), column.end()),
            COLLATE,
            Sql.literal(name + "PRIMARY KEY (" + column.value() + ")"),
            sql.substring(column.end()));
  }

  /** Another text of a table with the same key, with what Marmot has added to its present one. */
  public static String markedAs(String present, String declared) {
    return unmarked(present).equals(present)
        ? declared
        : withoutKeyName(present).equals(present) ? marked(declared) : withPlainKeyName(declared);
  }

  /** Names as declared. */
  public static List<String> tables(Connection connection) throws SQLException {
    return SchemaText.of(connection).derived(Counted.class, Autoincrement::counted).tables();
  }

  private record Counted(List<String> tables) {}

  private static Counted counted(SchemaText text) {
    // The word is a keyword everywhere outside of quotes and comments.
    return new Counted(
        text.rows().stream()
            .filter(row -> row.kind() == SchemaText.Kind.TABLE)
            .filter(row -> SqlTokens.of(row.sql()).stream().anyMatch(it -> it.is("AUTOINCREMENT")))
            .map(SchemaText.Row::name)
            .sorted()
            .toList());
  }

  /** Whether the application itself has given the table AUTOINCREMENT. */
  public static boolean isDeclared(Connection connection, String table) throws SQLException {
    List<String> texts = new ArrayList<>(1);
    try (Query query =
        new Query(
            connection, "SELECT sql FROM main.sqlite_schema WHERE type='table' AND name=?1")) {
      query.bind(1, table).forEach(row -> texts.add(unmarked(row.text(0))));
    }
    return texts.stream()
        .flatMap(sql -> SqlTokens.of(sql).stream())
        .anyMatch(it -> it.is("AUTOINCREMENT"));
  }

  /** Those of them that replicate. */
  public static List<String> tables(Connection connection, DatabaseSchema schema)
      throws SQLException {
    return tables(connection).stream().filter(schema.tables()::containsKey).toList();
  }
}
