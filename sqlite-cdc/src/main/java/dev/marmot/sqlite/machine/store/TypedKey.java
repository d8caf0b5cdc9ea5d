package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.table.Affinity;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.charset.Charset;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A primary key as an operator types it: its values, with commas between them. Stateless. */
final class TypedKey {
  private static final Pattern VALUE =
      Pattern.compile(
          "\\s*+(?:'((?:[^']++|'')*+)'|[xX]'((?:\\p{XDigit}{2})*+)'|([^,]*+))\\s*+(,|$)");
  private static final Pattern NUMBER =
      Pattern.compile("[-+]?+(\\d++\\.?+\\d*+|\\.\\d++)([eE][-+]?+\\d++)?+");

  private TypedKey() {}

  /**
   * @throws IllegalArgumentException if there is no such table, or the key does not fit it
   */
  static long hash(
      Connection connection, DatabaseSchema schema, String name, String key, Charset charset)
      throws SQLException {
    TableSchema table =
        schema.tables().values().stream()
            .filter(it -> Sql.fold(it.name()).equals(Sql.fold(name.strip())))
            .findAny()
            .orElseThrow(
                () -> new IllegalArgumentException("no replicated table is named " + name));
    Map<String, Affinity> affinities = Affinity.of(connection, table.name());
    List<String> columns = RowReader.keyNames(table);
    List<SqliteValue> values = new ArrayList<>();
    Matcher value = VALUE.matcher(key);
    boolean more = !key.isBlank();
    while (more && values.size() < columns.size() && value.find()) {
      String column = Sql.fold(columns.get(values.size()));
      values.add(value(value, affinities.getOrDefault(column, Affinity.NUMERIC), charset));
      more = !value.group(4).isEmpty();
    }
    if (more || values.size() < columns.size()) {
      throw new IllegalArgumentException(
          "the key of %s is %s; give one value for each, and quote text that has a comma"
              .formatted(table.name(), String.join(", ", columns)));
    }
    CanonicalKey canonical = new CanonicalKey(table, schema.encoding());
    return canonical.keyHash(canonical.encode(values));
  }

  /** What SQLite would store. Only in a column without a type do quotes make a number a text. */
  private static SqliteValue value(Matcher typed, Affinity affinity, Charset charset) {
    if (typed.group(2) != null) {
      return new SqliteValue.Blob(HexFormat.of().parseHex(typed.group(2)));
    }
    boolean quoted = typed.group(1) != null;
    String text = quoted ? typed.group(1).replace("''", "'") : typed.group(3).strip();
    if (affinity == Affinity.TEXT
        || (quoted && affinity == Affinity.NONE)
        || !NUMBER.matcher(text).matches()) {
      return new SqliteValue.Text(text.getBytes(charset));
    }
    try {
      return new SqliteValue.Int(Long.parseLong(text));
    } catch (NumberFormatException e) {
      return new SqliteValue.Real(Double.parseDouble(text));
    }
  }
}
