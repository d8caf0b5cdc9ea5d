package dev.marmot.sqlite;

import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * A place in a row that holds the INTEGER PRIMARY KEY of another one, by declared foreign keys.
 * Immutable.
 *
 * @param at index among the row's values, or among those of its key
 * @param table whose key it is
 */
public record KeyReference(int at, String table, boolean inKey) {
  private static final Pattern INTEGER = Pattern.compile("[1-9][0-9]{0,17}");
  private static final int MOST_TEXT_BYTES = 36;

  /** A place outside the key. */
  public KeyReference(int at, String table) {
    this(at, table, false);
  }

  /** Tells the new key of a row, by its table and the old one; empty when it has none. */
  @FunctionalInterface
  public interface NewKeys {
    OptionalLong of(String table, long key);
  }

  /** What a row holds outside its key once those that it references have their new keys. */
  public static List<SqliteValue> follow(
      List<SqliteValue> values, List<KeyReference> references, NewKeys newKeys) {
    return follow(values, references, false, newKeys);
  }

  /** The same for its key. */
  public static List<SqliteValue> followInKey(
      List<SqliteValue> key, List<KeyReference> references, NewKeys newKeys) {
    return follow(key, references, true, newKeys);
  }

  private static List<SqliteValue> follow(
      List<SqliteValue> values, List<KeyReference> references, boolean inKey, NewKeys newKeys) {
    List<SqliteValue> followed = new ArrayList<>(values);
    for (KeyReference reference : references) {
      // A tombstone has no values.
      if (reference.inKey == inKey && reference.at < values.size()) {
        SqliteValue old = values.get(reference.at);
        keyIn(old)
            .ifPresent(
                from ->
                    newKeys
                        .of(reference.table, from)
                        .ifPresent(to -> followed.set(reference.at, like(old, to))));
      }
    }
    return List.copyOf(followed);
  }

  /** The key that a row holds here. */
  public OptionalLong keyIn(RowImage row) {
    List<SqliteValue> values = inKey ? row.key() : row.values();
    return at < values.size() ? keyIn(values.get(at)) : OptionalLong.empty();
  }

  /** The key that a value stands for: a column may keep it as a real number or as text. */
  public static OptionalLong keyIn(SqliteValue value) {
    if (value instanceof SqliteValue.Int integer) {
      return OptionalLong.of(integer.value());
    }
    if (value instanceof SqliteValue.Real real && real.value() == Math.rint(real.value())) {
      return OptionalLong.of((long) real.value());
    }
    if (value instanceof SqliteValue.Text text && text.bytes().length <= MOST_TEXT_BYTES) {
      String digits = new String(text.bytes(), charset(text));
      return INTEGER.matcher(digits).matches()
          ? OptionalLong.of(Long.parseLong(digits))
          : OptionalLong.empty();
    }
    return OptionalLong.empty();
  }

  private static SqliteValue like(SqliteValue old, long key) {
    if (old instanceof SqliteValue.Text text) {
      return new SqliteValue.Text(Long.toString(key).getBytes(charset(text)));
    }
    return old instanceof SqliteValue.Real
        ? new SqliteValue.Real((double) key)
        : new SqliteValue.Int(key);
  }

  /** Digits show the encoding of their file. */
  private static Charset charset(SqliteValue.Text digits) {
    byte[] bytes = digits.bytes();
    if (bytes.length < 2 || (bytes[0] != 0 && bytes[1] != 0)) {
      return StandardCharsets.UTF_8;
    }
    return bytes[0] == 0 ? StandardCharsets.UTF_16BE : StandardCharsets.UTF_16LE;
  }
}
