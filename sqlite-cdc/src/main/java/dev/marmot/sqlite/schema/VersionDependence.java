package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Finds indexes and stored generated columns of one table whose values can depend on the SQLite
 * version that computes them (sqlite.org/staleexpridx.html). Marmot's SQLite computes them for
 * replicated rows; if the application's gets another value, it cannot find the index entry and
 * reports corruption. Confined to one thread.
 */
public final class VersionDependence {

  /** Functions whose last digits depend on the implementation. */
  private static final Pattern INEXACT =
      Pattern.compile("round|exp|ln|log(2|10)?|pow(er)?|a?(sin|cos|tan)h?|atan2");

  private static final Pattern TAKES_TEXT =
      Pattern.compile(
          "concat(_ws)?|printf|format|quote|hex|lower|upper|(octet_)?length|substr(ing)?|replace"
              + "|[lr]?trim|instr|jsonb?_(array|object|quote|set|insert|replace)");

  private static final Pattern REAL_LITERAL = Pattern.compile("\\d\\.|\\.\\d");

  private final Connection connection;
  private final String table;
  private final DeclaredColumns declared;
  private final Map<String, String> generated = new HashMap<>();

  private final Map<String, IndexSql> objects = new TreeMap<>();
  private final boolean readsRows;

  /**
   * An index or a column that depends on the version.
   *
   * @param object such as "index by_price"
   * @param cause completes "it ..."
   */
  public record Dependent(String object, String cause) {
    /** Why its table does not replicate, and after the semicolon what to do. */
    public String refusal() {
      return "its %s %s, which SQLite versions do differently, and a difference corrupts the file; store the value in an ordinary column, or give the application Marmot's SQLite version and all nodes --version-dependent-tables replicate"
          .formatted(object, cause);
    }
  }

  private VersionDependence(Connection connection, String table, boolean readsRows)
      throws SQLException {
    this(connection, table, readsRows, definition(connection, table));
  }

  private VersionDependence(
      Connection connection, String table, boolean readsRows, List<Catalog.Entry> definition)
      throws SQLException {
    this.connection = connection;
    this.table = table;
    this.readsRows = readsRows;
    this.declared = DeclaredColumns.read(connection, table);
    readObjects(definition);
  }

  /** What the declarations of a table prove. */
  public static List<Dependent> declared(Connection connection, String table) throws SQLException {
    return new VersionDependence(connection, table, false).dependents();
  }

  /** The same without a search of {@code sqlite_schema}, which has no index. */
  static List<Dependent> declared(
      Connection connection, String table, List<Catalog.Entry> definition) throws SQLException {
    return new VersionDependence(connection, table, false, definition).dependents();
  }

  /** The same, and what depends on the version because of the values in its rows. */
  public static List<Dependent> withRows(Connection connection, String table) throws SQLException {
    return new VersionDependence(connection, table, true).dependents();
  }

  /** Why Marmot must not create this index in this file; empty if it may. */
  public static Optional<String> refusal(
      Connection connection, String table, String name, String index) throws SQLException {
    return VersionPolicy.isRefused(connection)
        ? new VersionDependence(connection, table, false)
            .cause(IndexSql.parse(index))
            .map(cause -> new Dependent("index " + name, cause).refusal())
        : Optional.empty();
  }

  private static List<Catalog.Entry> definition(Connection connection, String table)
      throws SQLException {
    List<Catalog.Entry> entries = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT name,sql FROM main.sqlite_schema WHERE tbl_name=?1 COLLATE NOCASE"
                + " AND type IN ('table','index') AND sql IS NOT NULL")) {
      query.bind(1, table).forEach(row -> entries.add(new Catalog.Entry(row.text(0), row.text(1))));
    }
    return entries;
  }

  private void readObjects(List<Catalog.Entry> definition) throws SQLException {
    for (Catalog.Entry entry : definition) {
      if (Sql.fold(entry.name()).equals(Sql.fold(table))) {
        generated.putAll(GeneratedSql.parse(entry.sql()));
      } else if (!entry.sql().isEmpty() && !Sql.isOwn(entry.name())) {
        objects.put("index " + entry.name(), IndexSql.parse(entry.sql()));
      }
    }
    // An index of a UNIQUE constraint has no text, so its generated columns are named instead.
    try (Query query =
        new Query(
            connection,
            "SELECT name FROM pragma_table_xinfo(?1,'main') WHERE hidden=3 OR (hidden=2 AND name IN"
                + " (SELECT c.name FROM pragma_index_list(?1,'main') AS i,"
                + " pragma_index_info(i.name,'main') AS c WHERE i.origin='u'))")) {
      query
          .bind(1, table)
          .forEach(
              r ->
                  objects.put(
                      "column " + r.text(0),
                      new IndexSql(List.of(Sql.quote(r.text(0))), Optional.empty())));
    }
  }

  private List<Dependent> dependents() throws SQLException {
    List<Dependent> found = new ArrayList<>();
    for (Map.Entry<String, IndexSql> object : objects.entrySet()) {
      cause(object.getValue()).ifPresent(cause -> found.add(new Dependent(object.getKey(), cause)));
    }
    return found;
  }

  private Optional<String> cause(IndexSql index) throws SQLException {
    for (String term : index.terms()) {
      Optional<String> cause = cause(term, "", index.where().orElse("1"));
      if (cause.isPresent()) {
        return cause;
      }
    }
    return index.where().isPresent() ? cause(index.where().get(), "", "0") : Optional.empty();
  }

  /**
   * @param affinity of the generated column that takes the result; empty for an index
   * @param rows condition for the rows on which the expression may be tried
   */
  private Optional<String> cause(String expression, String affinity, String rows)
      throws SQLException {
    List<Token> tokens = SqlTokens.of(expression);
    boolean toText = affinity.equals("TEXT");
    boolean fromText = false;
    for (int i = 0; i < tokens.size(); i++) {
      Token token = tokens.get(i);
      String word = Sql.fold(token.value());
      boolean call = token.name() && i + 1 < tokens.size() && tokens.get(i + 1).symbol('(');
      String cast = i > 0 && tokens.get(i - 1).is("AS") ? Sql.affinityOf(word) : "";
      if (call && INEXACT.matcher(word).matches()) {
        return Optional.of("calls " + word + "()");
      }
      if (!call && isColumn(expression, token) && generated.containsKey(word)) {
        // Taken out meanwhile: a column called real would recur in CAST(x AS real).
        String definition = Objects.requireNonNull(generated.remove(word));
        Optional<String> inner = cause(definition, declared.affinity(word), rows);
        generated.put(word, definition);
        if (inner.isPresent()) {
          return inner;
        }
      }
      toText |=
          cast.equals("TEXT")
              || token.is("LIKE")
              || token.is("GLOB")
              || (call && TAKES_TEXT.matcher(word).matches())
              || (token.symbol('|') && expression.startsWith("||", token.start()));
      fromText |=
          (call && word.equals("json_extract"))
              || (token.symbol('-') && expression.startsWith("->>", token.start()))
              || ((cast.equals("REAL") || cast.equals("NUMERIC")) && readsText(expression));
    }
    if (toText && hasRealOperand(expression)) {
      return Optional.of("converts a REAL value to text");
    }
    return fromText && (affinity.equals("REAL") || isEverReal(expression, rows))
        ? Optional.of("converts text to a REAL value")
        : Optional.empty();
  }

  private boolean readsText(String expression) {
    return columns(expression).stream().anyMatch(c -> declared.affinity(c).equals("TEXT"));
  }

  /** A column of NUMERIC or no affinity is often a date or a flag, so there the rows decide. */
  private boolean hasRealOperand(String expression) throws SQLException {
    for (String column : columns(expression)) {
      String affinity = declared.affinity(column);
      boolean open = affinity.equals("NUMERIC") || affinity.equals("BLOB");
      if (declared.isFractional(column) || (open && isEverReal(Sql.quote(column), "1"))) {
        return true;
      }
    }
    return REAL_LITERAL.matcher(expression.replaceAll("'[^']*'", "''")).find();
  }

  private List<String> columns(String expression) {
    return SqlTokens.of(expression).stream()
        .filter(token -> isColumn(expression, token))
        .map(Token::value)
        .toList();
  }

  private boolean isColumn(String expression, Token token) {
    return token.name() && expression.charAt(token.start()) != '\'' && declared.has(token.value());
  }

  private boolean isEverReal(String expression, String rows) throws SQLException {
    return readsRows
        && Statements.number(
                connection,
                "SELECT EXISTS(SELECT 1 FROM main.%s WHERE CASE WHEN (%s) THEN typeof((%s))='real' END)"
                    .formatted(Sql.quote(table), rows, expression))
            != 0;
  }
}
