package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Rewrites a default so that all nodes compute the same value for one row: constants replace the
 * clock and the random numbers (docs/internals/schema.md#rows-that-lack-a-value). Confined to one
 * call of {@link #forRow}.
 *
 * <p>The time is that of the change set. A random number is a hash of the row's key, its writer's
 * file and a secret of the column, which the author draws and the schema stores. SQLite evaluates
 * the result as a generated column, and so refuses whatever could still differ, such as {@code
 * localtime}.
 */
public final class ComputedDefault {
  private static final Map<String, String> KEYWORDS =
      Map.of("current_timestamp", "datetime", "current_date", "date", "current_time", "time");
  private static final Set<String> CLOCKS =
      Set.of("date", "time", "datetime", "julianday", "unixepoch");
  private static final Set<String> FRACTIONS = Set.of("subsec", "subsecond");
  private static final int SEED_BYTES = 32;

  private final String sql;
  private final List<Token> tokens;
  private final String secret;
  private final String now;
  private int draws;

  private ComputedDefault(String sql, String secret, long millis) {
    this.sql = sql;
    this.tokens = SqlTokens.of(sql);
    this.secret = secret;
    this.now = "'" + Instant.ofEpochMilli(millis) + "'";
  }

  /** The {@link MigratedColumn#seed} for a column with this default. */
  public static String newSeed(String sql) {
    if (SqlTokens.of(sql).stream().noneMatch(it -> it.is("random") || it.is("randomblob"))) {
      return "";
    }
    byte[] seed = new byte[SEED_BYTES];
    new SecureRandom().nextBytes(seed);
    return HexFormat.of().formatHex(seed);
  }

  /**
   * What is not understood stays, and SQLite then refuses it as not deterministic.
   *
   * @param row tells the row from all others of its table
   */
  static String forRow(String sql, String seed, String row, long millis) {
    return new ComputedDefault(sql, seed.isEmpty() ? "" : seed + row, millis).rewritten();
  }

  /** Stands for so many tokens. */
  private record Replacement(String text, int tokens) {}

  private String rewritten() {
    StringBuilder text = new StringBuilder();
    int copied = 0;
    int at = 0;
    while (at < tokens.size()) {
      Replacement next = replacement(at);
      text.append(sql, copied, tokens.get(at).start()).append(next.text());
      at += next.tokens();
      copied = tokens.get(at - 1).end();
    }
    return text.toString();
  }

  private Replacement replacement(int at) {
    Token token = tokens.get(at);
    String word = word(at);
    if (token.kind() == SqlTokens.Kind.QUOTED && word.equals("now")) {
      return new Replacement(now, 1);
    }
    if (token.is(word) && KEYWORDS.containsKey(word)) {
      return new Replacement(KEYWORDS.get(word) + "(" + now + ")", 1);
    }
    if (token.is(word) && word(at + 1).equals("(")) {
      String argument = word(at + 2);
      if (CLOCKS.contains(word) && (argument.equals(")") || FRACTIONS.contains(argument))) {
        return new Replacement(word + "(" + now + (argument.equals(")") ? "" : ","), 2);
      }
      if (!secret.isEmpty() && word.equals("random") && argument.equals(")")) {
        return new Replacement("(" + ByteBuffer.wrap(draw(Long.BYTES)).getLong() + ")", 3);
      }
      if (!secret.isEmpty()
          && word.equals("randomblob")
          && argument.matches("[1-9]\\d{0,3}")
          && word(at + 3).equals(")")) {
        byte[] bytes = draw(Integer.parseInt(argument));
        return new Replacement("x'" + HexFormat.of().formatHex(bytes) + "'", 4);
      }
    }
    return new Replacement(sql.substring(token.start(), token.end()), 1);
  }

  private String word(int at) {
    return at < tokens.size() ? Sql.fold(tokens.get(at).value()) : "";
  }

  private byte[] draw(int count) {
    ByteBuffer bytes = ByteBuffer.allocate(count);
    try {
      MessageDigest hash = MessageDigest.getInstance("SHA-256");
      while (bytes.hasRemaining()) {
        byte[] block = hash.digest((secret + " " + draws++).getBytes(StandardCharsets.UTF_8));
        bytes.put(block, 0, Math.min(block.length, bytes.remaining()));
      }
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-256", e);
    }
    return bytes.array();
  }
}
