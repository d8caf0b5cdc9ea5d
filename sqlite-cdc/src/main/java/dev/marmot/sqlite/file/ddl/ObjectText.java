package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.List;

/** CREATE texts of indexes and triggers for tables with other names. Pure functions. */
public final class ObjectText {
  private ObjectText() {}

  /** The same on the table with this name; the very text when it is there already. */
  static String on(String sql, String table) {
    Token name = SqlTokens.of(sql).get(afterOn(sql));
    return Sql.fold(name.value()).equals(Sql.fold(table)) ? sql : replaced(sql, name, table);
  }

  /** An index with another name, on another table. */
  public static String index(String sql, String name, String table) {
    int on = afterOn(sql);
    List<Token> tokens = SqlTokens.of(sql);
    return replaced(replaced(sql, tokens.get(on), table), tokens.get(on - 2), name);
  }

  private static int afterOn(String sql) {
    List<Token> tokens = SqlTokens.of(sql);
    int on = 0;
    while (!tokens.get(on).is("ON")) {
      on++;
    }
    return on + 1;
  }

  private static String replaced(String sql, Token token, String name) {
    return sql.substring(0, token.start()) + Sql.quote(name) + sql.substring(token.end());
  }
}
