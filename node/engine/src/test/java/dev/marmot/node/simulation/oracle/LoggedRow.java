package dev.marmot.node.simulation.oracle;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** An entry of the conflict log, with its values as an application reads them. */
public record LoggedRow(Conflict.Reason reason, String table, Map<String, String> values) {
  static LoggedRow of(Conflict conflict) {
    return new LoggedRow(conflict.reason(), conflict.losing().table(), values(conflict.losing()));
  }

  String token() {
    return values.getOrDefault("token", "");
  }

  static String token(RowImage image) {
    return values(image).getOrDefault("token", "");
  }

  /** The key and the other values of an image, by column. */
  public static Map<String, String> values(RowImage image) {
    Map<String, String> values = new LinkedHashMap<>();
    List<String> key = image.shape().rowidKey() ? List.of("rowid") : image.shape().keyColumns();
    for (int i = 0; i < key.size(); i++) {
      values.put(key.get(i), text(image.key().get(i)));
    }
    for (int i = 0; i < image.values().size(); i++) {
      values.put(image.shape().columns().get(i), text(image.values().get(i)));
    }
    return values;
  }

  private static String text(SqliteValue value) {
    if (value instanceof SqliteValue.Text text) {
      return new String(text.bytes(), StandardCharsets.UTF_8);
    }
    return value instanceof SqliteValue.Int number
        ? Long.toString(number.value())
        : value.toString();
  }
}
