package dev.marmot.sqlite.apply.local;

import dev.marmot.sqlite.schema.ForeignKey;
import dev.marmot.sqlite.schema.ForeignKey.Column;
import dev.marmot.sqlite.schema.LocalEffects;
import dev.marmot.sqlite.schema.Sql;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The statements that carry out the actions of a foreign key. Each takes the parents as a query,
 * with the referenced values as {@code o0}, {@code o1} and so on, and their new values as {@code
 * n0}. Immutable; pure text.
 *
 * @param collations by folded name, those of the parent's columns
 */
record ActionSql(ForeignKey key, Map<String, String> collations) {
  /** The result columns of such a query, from the two aliases of a parent. */
  String values(String before, String after) {
    return join(
        i ->
            "%1$s.%3$s AS o%4$d, %2$s.%3$s AS n%4$d"
                .formatted(before, after, Sql.quote(key.to().get(i)), i));
  }

  /** Empty without an action. */
  Optional<String> onDelete(String parents) {
    return key.onDelete().equals("CASCADE")
        ? Optional.of("DELETE FROM %s WHERE %s".formatted(child(), isChildOf(parents)))
        : update(key.onDelete(), parents);
  }

  /** The same. Parents whose values are as they were do not count. */
  Optional<String> onUpdate(String parents) {
    return update(
        key.onUpdate(),
        "SELECT * FROM (%s) WHERE (%s) IS NOT (%s)"
            .formatted(parents, former(), join(i -> "n" + i)));
  }

  /** One statement for all parents, since they may have exchanged their values. */
  private Optional<String> update(String action, String parents) {
    String next =
        switch (action) {
          case "SET NULL" -> join(_ -> "NULL");
          case "SET DEFAULT" ->
              key.columns().stream().map(Column::fallback).collect(Collectors.joining(","));
          default ->
              "SELECT %s FROM (%s) WHERE (%s)=(%s)"
                  .formatted(
                      join(i -> "n" + i),
                      parents,
                      former(),
                      join(i -> child() + "." + Sql.quote(key.from().get(i))));
        };
    return Optional.of(
            "UPDATE %s SET (%s)=(%s) WHERE %s"
                .formatted(child(), columns(), next, isChildOf(parents)))
        .filter(_ -> LocalEffects.acts(action));
  }

  private String isChildOf(String parents) {
    return "(%s) IN (SELECT %s FROM (%s))".formatted(columns(), former(), parents);
  }

  private String former() {
    return join(
        i ->
            "o%d COLLATE %s"
                .formatted(i, Sql.quote(collations.getOrDefault(key.to().get(i), "BINARY"))));
  }

  private String child() {
    return Sql.quote(key.child());
  }

  private String columns() {
    return join(i -> Sql.quote(key.from().get(i)));
  }

  private String join(IntFunction<String> term) {
    return IntStream.range(0, key.columns().size()).mapToObj(term).collect(Collectors.joining(","));
  }
}
