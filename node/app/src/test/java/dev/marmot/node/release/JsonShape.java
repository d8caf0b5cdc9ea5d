package dev.marmot.node.release;

import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Describes JSON output as the path and type of each value. */
final class JsonShape {
  private JsonShape() {}

  /** Adds the facts of one indented document, or of one document per line. Text has none. */
  static void add(String prefix, String output, Set<String> facts) {
    boolean indented = output.matches("(?s)(\\{|\\[ \\{)\\n.*");
    for (String document : indented ? List.of(output) : output.lines().toList()) {
      if (document.startsWith("{") || document.startsWith("[")) {
        value(prefix + " $", Json.decodeValue(document), facts);
        if (!indented) {
          facts.add(prefix + " has one document per line");
        }
      }
    }
  }

  private static void value(String path, @Nullable Object value, Set<String> facts) {
    if (value instanceof JsonObject object) {
      facts.add(path + " object");
      object.fieldNames().forEach(name -> value(path + "." + name, object.getValue(name), facts));
    } else if (value instanceof JsonArray array) {
      facts.add(path + " array");
      for (int i = 0; i < array.size(); i++) {
        // Whether a list of warnings or numbers is empty depends on the moment.
        if (array.getValue(i) instanceof JsonObject element) {
          value(path + "[]", element, facts);
        }
      }
    } else {
      facts.add(path + " " + type(value));
    }
  }

  private static String type(@Nullable Object scalar) {
    if (scalar == null) {
      return "null";
    }
    return scalar instanceof Number ? "number" : scalar instanceof Boolean ? "boolean" : "string";
  }
}
