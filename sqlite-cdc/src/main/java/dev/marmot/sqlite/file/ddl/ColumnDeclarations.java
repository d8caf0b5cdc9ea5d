package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.ddl.TableText.Definition;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * What a table's text says of its stored columns, as far as it affects their values. Immutable.
 *
 * @param text without CHECK constraints and foreign keys
 */
public record ColumnDeclarations(TableText text) {
  private static final Set<String> ENDS_TYPE =
      Set.of(
          "constraint",
          "primary",
          "not",
          "null",
          "unique",
          "default",
          "collate",
          "generated",
          "as");

  /** Of one table. */
  public static ColumnDeclarations of(MigratedTable table) {
    return new ColumnDeclarations(
        TableText.parse(table.sql()).withoutChecks().withoutForeignKeys());
  }

  /** Whether two columns are declared alike, whatever their names. */
  public boolean sameAs(String column, ColumnDeclarations other, String otherColumn) {
    return text.strict() == other.text.strict() && words(column).equals(other.words(otherColumn));
  }

  private boolean storesAs(String column, ColumnDeclarations other, String otherColumn) {
    return affinity(column).equals(other.affinity(otherColumn))
        && definition(column).notNull() == other.definition(otherColumn).notNull();
  }

  /** The affinity of a column. */
  public String affinity(String column) {
    String type = String.join(" ", type(column));
    return Sql.affinityOf(text.strict() && type.equals("any") ? "" : type);
  }

  /** The affinities and collations of a table's key, which decide what keys are equal. */
  public static List<String> keyOrder(MigratedTable table) {
    ColumnDeclarations declared = of(table);
    List<String> order = new ArrayList<>();
    for (long id : table.key()) {
      String column = table.column(id).orElseThrow().name();
      order.add(declared.affinity(column));
      order.addAll(collations(declared.definition(column)));
    }
    declared.text.constraints().stream()
        .filter(constraint -> constraint.tokens().stream().anyMatch(token -> token.is("PRIMARY")))
        .forEach(key -> order.addAll(collations(key)));
    return order;
  }

  private static List<String> collations(Definition definition) {
    List<Token> tokens = definition.tokens();
    return IntStream.range(1, tokens.size())
        .filter(i -> tokens.get(i - 1).is("COLLATE"))
        .mapToObj(i -> Sql.fold(tokens.get(i).value()))
        .toList();
  }

  /** Whether rows that are stored without the column read its fill there. */
  public boolean defaultsToFill(MigratedColumn column) {
    Optional<String> sql = defaultSql(column.name());
    if (sql.isEmpty()) {
      return column.fill() == SqliteValue.Null.NULL;
    }
    try (ColumnFills fills = new ColumnFills()) {
      return fills.isDefault(column.fill(), String.join(" ", type(column.name())), sql.get());
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("evaluate the default of column " + column.name(), e);
    }
  }

  /** The text behind DEFAULT; empty if there is none, or only NULL. */
  public Optional<String> defaultSql(String column) {
    List<Token> tokens = definition(column).tokens();
    int at =
        IntStream.range(1, tokens.size())
            .filter(i -> tokens.get(i).is("DEFAULT"))
            .findFirst()
            .orElse(-1);
    if (at < 0 || tokens.get(at + 1).is("NULL")) {
      return Optional.empty();
    }
    int end = tokens.get(at + 1).symbol('(') ? SqlTokens.afterBrackets(tokens, at + 1) : at + 2;
    while (end < tokens.size() && !endsType(tokens.get(end))) {
      end++;
    }
    return Optional.of(SqlTokens.text(text.sql(), tokens.subList(at + 1, end)));
  }

  private Definition definition(String column) {
    return text.columns().stream().filter(found -> found.is(column)).findFirst().orElseThrow();
  }

  private List<String> words(String column) {
    List<Token> tokens = definition(column).tokens();
    return CanonicalText.of(text.sql(), tokens.subList(1, tokens.size()));
  }

  private List<String> type(String column) {
    return definition(column).tokens().stream()
        .skip(1)
        .takeWhile(token -> !endsType(token))
        .map(token -> Sql.fold(token.value()))
        .toList();
  }

  private static boolean endsType(Token token) {
    return token.kind() == SqlTokens.Kind.WORD && ENDS_TYPE.contains(Sql.fold(token.value()));
  }

  /** Ids of the columns that stay and get another affinity, or change between NULL and NOT NULL. */
  public static Set<Long> converted(MigratedTable was, MigratedTable table) {
    ColumnDeclarations before = of(was);
    ColumnDeclarations after = of(table);
    return was.columns().stream()
        .filter(
            old ->
                table
                    .column(old.id())
                    .filter(column -> !before.storesAs(old.name(), after, column.name()))
                    .isPresent())
        .map(MigratedColumn::id)
        .collect(Collectors.toSet());
  }
}
