package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One statement of the {@link MergePolicy}, such as {@code counter posts.views}. Names are written
 * as in SQL. Immutable.
 *
 * @param table in lower case; empty for all tables
 * @param columns in lower case and sorted; none for all columns, or where the kind has none
 */
public record PolicyRule(Kind kind, Optional<String> table, List<String> columns) {
  private static final Pattern PLAIN = Pattern.compile("[a-z_][a-z0-9_]*");

  private static final Pattern QUOTED = Pattern.compile("\"[^\"]*+\"|`[^`]*+`|\\[[^]]*+]");
  private static final Pattern COMMENT = Pattern.compile("--|/\\*");

  /** What a rule says. */
  public enum Kind {
    /** Concurrent writes of a row merge. */
    MERGE("TABLE or *"),
    /** Last-writer-wins on whole rows, also against deletes. */
    OVERWRITE("TABLE or *"),
    /** The changes of a column are added. */
    COUNTER("TABLE.COLUMN or TABLE.*"),
    /** Columns merge together. */
    GROUP("TABLE.COLUMN,COLUMN or TABLE.*"),
    /**
     * The children of a displaced row pass to the row that took its unique value, even if the two
     * differ.
     */
    FOLLOW("TABLE or *"),
    /** They never do, even if the two are equal. */
    DISTINCT("TABLE or *"),
    /** Orphans in the table are logged and kept. */
    REPORT("TABLE or *"),
    /** The counters of rows that two nodes insert with one key or UNIQUE value are added. */
    UPSERT("TABLE or *"),
    /** An update keeps its row against a concurrent delete. */
    KEEP("TABLE or *"),
    /** As {@link #OVERWRITE}, and the rows that lose are not logged. */
    DISPOSABLE("TABLE"),
    /** The application deletes the rows with their parents, so a deleted orphan is no loss. */
    CASCADE("TABLE or *");

    private final String syntax;

    Kind(String syntax) {
      this.syntax = syntax;
    }

    public boolean hasColumns() {
      return this == COUNTER || this == GROUP;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public PolicyRule {
    table = table.map(Sql::fold);
    columns = columns.stream().map(Sql::fold).distinct().sorted().toList();
  }

  /**
   * Reads rules that semicolons separate. A list of counters gives one rule for each.
   *
   * @throws IllegalArgumentException with what was expected
   */
  public static List<PolicyRule> parse(String text) {
    List<PolicyRule> rules = new ArrayList<>();
    List<Token> tokens = new ArrayList<>();
    for (Token token : SqlTokens.of(text.replace('\uFEFF', ' ') + "\n;")) {
      if (!token.symbol(';')) {
        tokens.add(token);
      } else if (!tokens.isEmpty()) {
        rules.addAll(parse(tokens));
        tokens.clear();
      }
    }
    if (!tokens.isEmpty() || COMMENT.matcher(QUOTED.matcher(text).replaceAll(" ")).find()) {
      throw new IllegalArgumentException(
          "a rule has a comment or an unclosed quote; quote names as in SQL");
    }
    return rules;
  }

  private static List<PolicyRule> parse(List<Token> tokens) {
    Kind kind =
        Stream.of(Kind.values())
            .filter(it -> tokens.get(0).is(it.name()))
            .findAny()
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "a rule begins with one of %s (got %s)"
                            .formatted(List.of(Kind.values()), tokens.get(0).value())));
    String form =
        tokens.stream()
            .skip(1)
            .map(it -> it.name() ? "n" : it.value())
            .collect(Collectors.joining());
    String tablesForm = kind == Kind.DISPOSABLE ? "n" : "n|\\*";
    String columnsForm = kind == Kind.GROUP ? "n\\.(\\*|n(,n)++)" : "n\\.(\\*|n(,n)*+)";
    if (!form.matches(kind.hasColumns() ? columnsForm : tablesForm)) {
      throw new IllegalArgumentException(
          "%s needs %s; quote unusual names as in SQL".formatted(kind, kind.syntax));
    }
    Optional<String> table = Optional.of(tokens.get(1)).filter(Token::name).map(Token::value);
    List<String> columns = tokens.stream().skip(2).filter(Token::name).map(Token::value).toList();
    return kind == Kind.COUNTER && !columns.isEmpty()
        ? columns.stream().map(column -> new PolicyRule(kind, table, List.of(column))).toList()
        : List.of(new PolicyRule(kind, table, columns));
  }

  /** Whether it is of this kind and names this table, in any case. */
  boolean is(Kind wanted, String name) {
    return kind == wanted && table.isPresent() && table.get().equals(Sql.fold(name));
  }

  /** Whether both say how the same tables resolve conflicts. */
  boolean excludes(PolicyRule other) {
    return ((isMode() && other.isMode()) || (isAboutChildren() && other.isAboutChildren()))
        && table.equals(other.table);
  }

  private boolean isAboutChildren() {
    return kind == Kind.FOLLOW || kind == Kind.DISTINCT;
  }

  boolean isMode() {
    return kind == Kind.MERGE || kind == Kind.OVERWRITE || kind == Kind.DISPOSABLE;
  }

  /** The shell command that adds some rules. */
  public static String command(List<PolicyRule> rules) {
    String text =
        rules.stream().distinct().map(PolicyRule::toString).collect(Collectors.joining("; "));
    return "marmot policy add '" + text.replace("'", "'\\''") + "'";
  }

  public static PolicyRule counter(String table, String column) {
    return new PolicyRule(Kind.COUNTER, Optional.of(table), List.of(column));
  }

  public static PolicyRule disposable(String table) {
    return new PolicyRule(Kind.DISPOSABLE, Optional.of(table), List.of());
  }

  /** As {@link #parse} reads it. */
  @Override
  public String toString() {
    String names =
        columns.isEmpty()
            ? "*"
            : columns.stream().map(PolicyRule::quoted).collect(Collectors.joining(","));
    return kind
        + " "
        + table.map(PolicyRule::quoted).orElse("*")
        + (kind.hasColumns() ? "." + names : "");
  }

  private static String quoted(String name) {
    return PLAIN.matcher(name).matches() ? name : Sql.quote(name);
  }
}
