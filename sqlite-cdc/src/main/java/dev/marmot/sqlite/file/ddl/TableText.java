package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Kind;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The parts of a CREATE TABLE text that SQLite keeps. Immutable.
 *
 * @param columns definitions of all columns, generated ones too, in order
 * @param constraints definitions that belong to no column
 * @param options what follows the closing bracket: WITHOUT ROWID, STRICT
 */
public record TableText(
    String sql, List<Definition> columns, List<Definition> constraints, List<Token> options) {
  private static final Set<String> CONSTRAINTS =
      Set.of("constraint", "primary", "unique", "check", "foreign");

  public TableText {
    columns = List.copyOf(columns);
    constraints = List.copyOf(constraints);
    options = List.copyOf(options);
  }

  /** One definition; its first token is the column's name. */
  public record Definition(List<Token> tokens) {
    public Definition {
      tokens = List.copyOf(tokens);
    }

    public String name() {
      return tokens.get(0).value();
    }

    /** Whether it is the column that SQLite finds under this name. */
    public boolean is(String column) {
      return Sql.fold(name()).equals(Sql.fold(column));
    }

    boolean constraint() {
      Token first = tokens.get(0);
      return first.kind() == Kind.WORD && CONSTRAINTS.contains(Sql.fold(first.value()));
    }

    /** Whether the column is declared NOT NULL; those in brackets are part of an expression. */
    public boolean notNull() {
      int depth = 0;
      for (int i = 1; i < tokens.size(); i++) {
        depth += tokens.get(i).symbol('(') ? 1 : tokens.get(i).symbol(')') ? -1 : 0;
        if (depth == 0 && tokens.get(i).is("NULL") && tokens.get(i - 1).is("NOT")) {
          return true;
        }
      }
      return false;
    }

    int end() {
      return tokens.get(tokens.size() - 1).end();
    }
  }

  /** Takes apart a text of {@code sqlite_schema}; there is always a list in brackets. */
  public static TableText parse(String sql) {
    List<Token> tokens = SqlTokens.of(sql);
    int open = 0;
    while (!tokens.get(open).symbol('(')) {
      open++;
    }
    SqlTokens.CommaList list = SqlTokens.list(tokens, open);
    List<Definition> all = list.items().stream().map(Definition::new).toList();
    return new TableText(
        sql,
        all.stream().filter(definition -> !definition.constraint()).toList(),
        all.stream().filter(Definition::constraint).toList(),
        list.rest());
  }

  /**
   * The same table without its CHECK constraints. Marmot judges none: they hold where a row was
   * written, and may call functions that only the application has.
   */
  public TableText withoutChecks() {
    return without(TableText::check);
  }

  /** The same table without the collations of columns that only the application has. */
  public TableText withoutApplicationCollations() {
    return without(TableText::applicationCollation);
  }

  private static Optional<Part> applicationCollation(List<Token> tokens, int at) {
    boolean found =
        is(tokens, at, "COLLATE")
            && !Sql.isBuiltInCollation(tokens.get(at + 1).value())
            && tokens.subList(0, at).stream().filter(token -> token.symbol('(')).count()
                == tokens.subList(0, at).stream().filter(token -> token.symbol(')')).count();
    return found ? Optional.of(new Part(at, at + 2)) : Optional.empty();
  }

  /** The same table without its foreign keys: nobody who removes a parent is kept from it. */
  public TableText withoutForeignKeys() {
    return without(TableText::foreignKey);
  }

  /** The same table without the UNIQUE constraints of some definitions. */
  TableText withoutUnique(Predicate<List<Token>> definitions) {
    return without(
        (tokens, at) -> definitions.test(tokens) ? unique(tokens, at) : Optional.empty());
  }

  private static Optional<Part> unique(List<Token> tokens, int at) {
    if (!is(tokens, at, "UNIQUE")) {
      return Optional.empty();
    }
    int to = SqlTokens.afterBrackets(tokens, at + 1);
    return Optional.of(new Part(at, is(tokens, to + 1, "CONFLICT") ? to + 3 : to));
  }

  /**
   * The same table without STRICT. It stores the same values: a column of type ANY converts none.
   */
  TableText lenient() {
    boolean rowid = options.stream().noneMatch(token -> token.is("WITHOUT"));
    StringBuilder text = new StringBuilder(sql.substring(0, options.get(0).start()));
    for (int i = columns.size() - 1; i >= 0; i--) {
      Token type = columns.get(i).tokens().get(1);
      if (Sql.fold(type.value()).equals("any")) {
        text.replace(type.start(), type.end(), "BLOB");
      }
    }
    return parse(text + (rowid ? "" : " WITHOUT ROWID"));
  }

  /** A constraint is looked for at its word that no other one has. */
  private interface Constraint {
    /** The tokens from its first to behind its last, without its name; empty if none is here. */
    Optional<Part> at(List<Token> tokens, int word);
  }

  private record Part(int from, int to) {}

  private TableText without(Constraint constraint) {
    StringBuilder text = new StringBuilder(sql);
    List<Definition> all =
        Stream.concat(columns.stream(), constraints.stream())
            .sorted(Comparator.comparingInt(Definition::end))
            .toList();
    for (int i = all.size() - 1; i >= 0; i--) {
      List<Token> tokens = all.get(i).tokens();
      int end = tokens.size();
      for (int at = tokens.size() - 1; at >= 0; at--) {
        Optional<Part> found = constraint.at(tokens, at);
        if (found.isPresent()) {
          int first = found.get().from();
          int to = found.get().to();
          int from = first > 1 && tokens.get(first - 2).is("CONSTRAINT") ? first - 2 : first;
          boolean alone = from == 0 && to == end;
          // With the comma before it, when nothing is left of the definition.
          int start = alone ? all.get(i - 1).end() : tokens.get(from).start();
          text.delete(start, tokens.get(to - 1).end());
          end = to == end ? from : end;
        }
      }
    }
    return parse(text.toString());
  }

  private static Optional<Part> check(List<Token> tokens, int at) {
    if (!is(tokens, at, "CHECK") || at + 1 == tokens.size() || !tokens.get(at + 1).symbol('(')) {
      return Optional.empty();
    }
    int to = SqlTokens.afterBrackets(tokens, at + 1);
    return Optional.of(new Part(at, is(tokens, to + 1, "CONFLICT") ? to + 3 : to));
  }

  private static Optional<Part> foreignKey(List<Token> tokens, int at) {
    if (at == 0 || !is(tokens, at, "REFERENCES")) {
      return Optional.empty();
    }
    int from = at;
    for (int i = 0; i < at; i++) {
      if (is(tokens, i, "FOREIGN") && SqlTokens.afterBrackets(tokens, i + 2) == at) {
        from = i;
      }
    }
    int to = SqlTokens.afterBrackets(tokens, at + 2);
    int before = at;
    while (before < to) {
      before = to;
      if (is(tokens, to, "ON")) {
        to += is(tokens, to + 2, "SET") || is(tokens, to + 2, "NO") ? 4 : 3;
      } else if (is(tokens, to, "MATCH") || is(tokens, to, "INITIALLY")) {
        to += 2;
      } else if (is(tokens, to, "DEFERRABLE")) {
        to++;
      } else if (is(tokens, to, "NOT") && is(tokens, to + 1, "DEFERRABLE")) {
        to += 2;
      }
    }
    return Optional.of(new Part(from, to));
  }

  private static boolean is(List<Token> tokens, int at, String word) {
    return at < tokens.size() && tokens.get(at).is(word);
  }

  /** The same table under another name; what its text says of itself by name is left. */
  public String named(String name) {
    Token old = SqlTokens.of(sql).get(2);
    return sql.substring(0, old.start()) + Sql.quote(name) + sql.substring(old.end());
  }

  /** The text that defines a column, its name included. */
  Optional<String> definition(String column) {
    return columns.stream()
        .filter(definition -> definition.is(column))
        .map(definition -> SqlTokens.text(sql, definition.tokens()))
        .findFirst();
  }

  /** The same table with more columns behind the last one, as ALTER TABLE ADD COLUMN writes it. */
  String with(List<String> definitions) {
    int end = columns.get(columns.size() - 1).end();
    return sql.substring(0, end)
        + definitions.stream().map(text -> ", " + text).collect(Collectors.joining())
        + sql.substring(end);
  }

  /** What belongs to no column, in canonical form. */
  List<List<String>> rest() {
    return Stream.concat(constraints.stream().map(Definition::tokens), Stream.of(options))
        .map(tokens -> CanonicalText.of(sql, tokens))
        .toList();
  }

  boolean strict() {
    return options.stream().anyMatch(token -> token.is("STRICT"));
  }
}
