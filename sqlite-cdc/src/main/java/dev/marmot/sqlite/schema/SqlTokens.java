package dev.marmot.sqlite.schema;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.util.ArrayList;
import java.util.List;

/**
 * Cuts SQL text that SQLite itself has accepted into tokens, as sqlite.org/lang_keywords.html and
 * lang_comment.html define them: quoted names, strings and comments never look like keywords.
 */
public final class SqlTokens {
  /** A change of the schema has the texts of all other tables read again, several times. */
  private static final Cache<String, List<Token>> RECENT =
      CacheBuilder.newBuilder()
          .concurrencyLevel(1)
          .maximumWeight(256 << 10)
          .<String, List<Token>>weigher((text, _) -> text.length() + 1)
          .softValues()
          .build();

  private final String sql;
  private final List<Token> tokens = new ArrayList<>();
  private int at;

  private SqlTokens(String sql) {
    this.sql = sql;
  }

  /** The tokens of the text, comments and white space left out. */
  public static List<Token> of(String sql) {
    List<Token> tokens = RECENT.getIfPresent(sql);
    if (tokens == null) {
      tokens = scan(sql);
      RECENT.put(sql, tokens);
    }
    return tokens;
  }

  private static List<Token> scan(String sql) {
    SqlTokens scan = new SqlTokens(sql);
    while (scan.at < sql.length()) {
      scan.next();
    }
    return List.copyOf(scan.tokens);
  }

  /** The text from the first token to the last one; comments at both ends are left out. */
  public static String text(String sql, List<Token> part) {
    return part.isEmpty()
        ? ""
        : sql.substring(part.get(0).start(), part.get(part.size() - 1).end());
  }

  /**
   * A list in parentheses.
   *
   * @param items what its own commas separate
   * @param rest the tokens after it
   */
  public record CommaList(List<List<Token>> items, List<Token> rest) {}

  /** Splits the list whose opening parenthesis is at this index. */
  public static CommaList list(List<Token> tokens, int open) {
    List<List<Token>> items = new ArrayList<>();
    int depth = 0;
    int start = open + 1;
    int at = open;
    for (; at < tokens.size(); at++) {
      Token token = tokens.get(at);
      if (token.symbol('(')) {
        depth++;
      } else if (token.symbol(')') && --depth == 0) {
        break;
      } else if (token.symbol(',') && depth == 1) {
        items.add(tokens.subList(start, at));
        start = at + 1;
      }
    }
    items.add(tokens.subList(start, at));
    return new CommaList(items, tokens.subList(Math.min(at + 1, tokens.size()), tokens.size()));
  }

  private void next() {
    char c = sql.charAt(at);
    if (Character.isWhitespace(c)) {
      at++;
    } else if (sql.startsWith("--", at)) {
      at = indexOrEnd("\n", at);
    } else if (sql.startsWith("/*", at)) {
      at = Math.min(indexOrEnd("*/", at + 2) + 2, sql.length());
    } else if (c == '"' || c == '`' || c == '\'' || c == '[') {
      quoted(c == '[' ? ']' : c);
    } else if (isWord(c)) {
      word();
    } else {
      tokens.add(new Token(Kind.SYMBOL, String.valueOf(c), at, at + 1));
      at++;
    }
  }

  private int indexOrEnd(String what, int from) {
    int found = sql.indexOf(what, from);
    return found < 0 ? sql.length() : found;
  }

  private void quoted(char close) {
    int start = at++;
    StringBuilder value = new StringBuilder();
    while (at < sql.length()) {
      char c = sql.charAt(at++);
      if (c != close) {
        value.append(c);
      } else if (close != ']' && at < sql.length() && sql.charAt(at) == close) {
        value.append(c);
        at++;
      } else {
        break;
      }
    }
    tokens.add(new Token(Kind.QUOTED, value.toString(), start, at));
  }

  private void word() {
    int start = at;
    while (at < sql.length() && isWord(sql.charAt(at))) {
      at++;
    }
    tokens.add(new Token(Kind.WORD, sql.substring(start, at), start, at));
  }

  private static boolean isWord(char c) {
    return c > 127 || c == '_' || c == '$' || Character.isLetterOrDigit(c);
  }

  /** What a token is. */
  public enum Kind {
    WORD,
    QUOTED,
    SYMBOL
  }

  /** A token with its place in the text; {@code value} of a quoted one is without its quotes. */
  public record Token(Kind kind, String value, int start, int end) {
    public boolean is(String keyword) {
      return kind == Kind.WORD && value.equalsIgnoreCase(keyword);
    }

    public boolean symbol(char c) {
      return kind == Kind.SYMBOL && value.charAt(0) == c;
    }

    public boolean name() {
      return kind != Kind.SYMBOL;
    }
  }

  /** The place of the first opening bracket, which must exist. */
  public static int firstBracket(List<Token> tokens) {
    int open = 0;
    while (!tokens.get(open).symbol('(')) {
      open++;
    }
    return open;
  }

  /** Behind the brackets that open here; the same place if none do. */
  public static int afterBrackets(List<Token> tokens, int open) {
    int depth = 0;
    int at = open;
    while (at < tokens.size() && (depth > 0 || tokens.get(at).symbol('('))) {
      depth += tokens.get(at).symbol('(') ? 1 : tokens.get(at).symbol(')') ? -1 : 0;
      at++;
      if (depth == 0) {
        return at;
      }
    }
    return at;
  }
}
