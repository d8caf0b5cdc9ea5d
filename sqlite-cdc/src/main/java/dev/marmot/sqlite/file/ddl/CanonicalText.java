package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.List;

/**
 * When two CREATE texts say the same: comments, white space, the case of names and keywords, and
 * how names are quoted do not matter. Pure.
 */
public final class CanonicalText {
  private CanonicalText() {}

  /** Equal exactly for texts that say the same. */
  public static List<String> of(String sql) {
    return of(sql, SqlTokens.of(sql));
  }

  /** The same for a part of a text. */
  static List<String> of(String sql, List<Token> part) {
    return part.stream().map(token -> word(sql, token)).toList();
  }

  private static String word(String sql, Token token) {
    // A string keeps its case and its quotes, which tell it from a name.
    return sql.charAt(token.start()) == '\'' ? "'" + token.value() : Sql.fold(token.value());
  }
}
