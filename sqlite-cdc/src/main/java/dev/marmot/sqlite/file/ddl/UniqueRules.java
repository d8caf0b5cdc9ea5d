package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.file.ddl.TableText.Definition;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What allows a value only once in a table, whatever its columns are called. Pure functions. */
public final class UniqueRules {
  private UniqueRules() {}

  /** The table's text without the UNIQUE constraints that it did not have under another schema. */
  static TableText withoutNew(MigratedTable table, MigratedTable was) {
    Set<List<String>> old = of(was);
    TableText text = TableText.parse(table.sql());
    return text.withoutUnique(definition -> !old.contains(rule(definition, table, text)));
  }

  /** The folded words of each new UNIQUE constraint or index of a table, among them its columns. */
  public static List<Set<String>> wordsOfNew(long id, FileSchema before, FileSchema after) {
    MigratedTable was = before.tables().get(id);
    MigratedTable table = after.tables().get(id);
    if (was == null || table == null) {
      return List.of();
    }
    Set<List<String>> old = of(was);
    TableText text = TableText.parse(table.sql());
    Stream<List<Token>> constraints =
        Stream.concat(text.columns().stream(), text.constraints().stream())
            .map(Definition::tokens)
            .filter(it -> !old.contains(rule(it, table, text)));
    Stream<List<Token>> indexes =
        after.objects().stream()
            .filter(it -> it.table() == id && it.kind() == SchemaObject.Kind.INDEX)
            .filter(it -> !before.objects().contains(it))
            .map(it -> SqlTokens.of(it.sql()));
    return Stream.concat(constraints, indexes)
        .filter(it -> it.stream().anyMatch(UniqueRules::isUnique))
        .map(UniqueRules::words)
        .toList();
  }

  /** Without the names of an index and its table. */
  private static Set<String> words(List<Token> rule) {
    boolean index = rule.getFirst().is("CREATE");
    return rule.stream()
        .map(token -> Sql.fold(token.value()))
        .dropWhile(word -> index && !word.equals("("))
        .collect(Collectors.toSet());
  }

  private static Set<List<String>> of(MigratedTable table) {
    Set<List<String>> rules = new HashSet<>();
    TableText text = TableText.parse(table.sql());
    for (Definition column : text.columns()) {
      if (column.tokens().stream().anyMatch(UniqueRules::isUnique)) {
        rules.add(rule(column.tokens(), table, text));
      }
    }
    for (Definition constraint : text.constraints()) {
      if (constraint.tokens().stream().anyMatch(UniqueRules::isUnique)) {
        rules.add(rule(constraint.tokens(), table, text));
      }
    }
    return rules;
  }

  private static boolean isUnique(Token token) {
    return token.is("UNIQUE") || token.is("PRIMARY");
  }

  /** Names of columns are replaced by their identities, and by what is declared of them. */
  private static List<String> rule(List<Token> tokens, MigratedTable table, TableText text) {
    return tokens.stream()
        .map(
            token ->
                table
                    .column(token.value())
                    .map(column -> column.id() + declared(column.name(), text))
                    .orElse(Sql.fold(token.value())))
        .toList();
  }

  private static String declared(String column, TableText text) {
    return text.columns().stream()
        .filter(definition -> definition.is(column))
        .map(d -> CanonicalText.of(text.sql(), d.tokens().subList(1, d.tokens().size())))
        .map(words -> String.join(" ", words))
        .findFirst()
        .orElse("");
  }
}
