package dev.marmot.node.feed.event;

import dev.marmot.node.common.units.Lists;
import dev.marmot.sqlite.schema.TablePatterns;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a consumer gets, and in which form. Immutable.
 *
 * @param omitted patterns of {@code TABLE.COLUMN}
 * @param hashed the same
 * @param operations letters of Debezium, and {@code s} for schema changes
 */
public record EventFilter(
    TablePatterns tables,
    TablePatterns omitted,
    TablePatterns hashed,
    String operations,
    boolean cloudEvents) {
  /** The options that {@link #of} reads. */
  public static final Set<String> OPTIONS =
      Set.of("tables", "omit", "hash", "operations", "format");

  /**
   * Reads one; an option that is missing or empty lets everything pass.
   *
   * @throws IllegalArgumentException with the reason
   */
  public static EventFilter of(Map<String, String> options) {
    String format = options.getOrDefault("format", "");
    if (!format.matches("|debezium|cloudevents")) {
      throw new IllegalArgumentException(
          "format: must be debezium or cloudevents (got %s)".formatted(format));
    }
    List<String> tables = list(options, "tables");
    String letters =
        list(options, "operations").stream().map(EventFilter::letter).collect(Collectors.joining());
    return new EventFilter(
        TablePatterns.of(tables.isEmpty() ? List.of("*") : tables),
        columns(options, "omit"),
        columns(options, "hash"),
        "r" + (letters.isEmpty() ? "cuds" : letters),
        format.equals("cloudevents"));
  }

  private static List<String> list(Map<String, String> options, String name) {
    return Lists.parse(options.getOrDefault(name, ""));
  }

  private static TablePatterns columns(Map<String, String> options, String name) {
    List<String> columns = list(options, name);
    if (columns.stream().anyMatch(column -> !column.contains("."))) {
      throw new IllegalArgumentException(
          name + ": must name columns with their table, as in users.email or *.email");
    }
    return TablePatterns.of(columns);
  }

  private static String letter(String operation) {
    return switch (operation) {
      case "insert" -> "c";
      case "update" -> "u";
      case "delete" -> "d";
      case "schema" -> "s";
      default ->
          throw new IllegalArgumentException(
              "operations: must be of insert, update, delete and schema (got %s)"
                  .formatted(operation));
    };
  }

  /**
   * Equal for filters that differ only in spelling or format. CloudEvents' sources derive from it.
   */
  String description() {
    String letters =
        "cuds"
            .chars()
            .filter(letter -> passes((char) letter))
            .mapToObj(Character::toString)
            .collect(Collectors.joining());
    return String.join("\0", tables.toString(), omitted.toString(), hashed.toString(), letters);
  }

  boolean passes(char operation) {
    return operations.indexOf(operation) >= 0;
  }

  /** What becomes of a column's values. */
  enum Treatment {
    SHOWN,
    HASHED,
    OMITTED
  }

  Treatment treatment(String table, String column) {
    if (omitted.match(table + "." + column)) {
      return Treatment.OMITTED;
    }
    return hashed.match(table + "." + column) ? Treatment.HASHED : Treatment.SHOWN;
  }
}
