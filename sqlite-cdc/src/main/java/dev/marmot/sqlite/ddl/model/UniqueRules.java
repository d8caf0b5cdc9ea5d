package dev.marmot.sqlite.ddl.model;

import dev.marmot.sqlite.ddl.model.SchemaObject.Kind;
import dev.marmot.sqlite.ddl.model.TableText.Definition;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** What allows a value only once in a table, whatever its columns are called. Pure functions. */
public final class UniqueRules {
  private UniqueRules() {}

  /** Ids of the tables in which a value may occur twice that may not under the other schema. */
  public static Set<Long> looser(FileSchema schema, FileSchema than) {
    return schema.tables().values().stream()
        .filter(table -> than.tables().containsKey(table.id()))
        .filter(
            table -> {
              MigratedTable other = Objects.requireNonNull(than.tables().get(table.id()));
              return !(table.equals(other) && objects(table, schema).equals(objects(other, than)))
                  && !of(table, schema).containsAll(of(other, than));
            })
        .map(MigratedTable::id)
        .collect(Collectors.toSet());
  }

  private static List<SchemaObject> objects(MigratedTable table, FileSchema schema) {
    return schema.objects().stream().filter(object -> object.table() == table.id()).toList();
  }

  /** The table's text without the UNIQUE constraints that it did not have under another schema. */
  static TableText withoutNew(MigratedTable table, MigratedTable was, FileSchema before) {
    Set<List<String>> old = of(was, before);
    TableText text = TableText.parse(table.sql());
    return text.withoutUnique(definition -> !old.contains(rule(definition, table, text)));
  }

  private static Set<List<String>> of(MigratedTable table, FileSchema schema) {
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
    for (SchemaObject object : schema.objects()) {
      if (object.kind() != Kind.INDEX || object.table() != table.id()) {
        continue;
      }
      List<Token> tokens = SqlTokens.of(object.sql());
      if (isUnique(tokens.get(1))) {
        int list = SqlTokens.firstBracket(tokens);
        rules.add(rule(tokens.subList(list, tokens.size()), table, text));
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
