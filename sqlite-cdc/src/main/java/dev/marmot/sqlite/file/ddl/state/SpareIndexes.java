package dev.marmot.sqlite.file.ddl.state;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.schema.ForeignKey;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import dev.marmot.sqlite.schema.TriggerSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The indexes that a mirror omits, because they neither refuse a row, nor find the children of one,
 * nor serve a trigger that runs there. Its known schema still has them. Pure functions of a
 * connection.
 */
public final class SpareIndexes {
  /** Exists in a file that omits them. */
  private static final String MARKER = "__marmot__omits_indexes";

  private static final Set<String> BUILT_IN_COLLATIONS = Set.of("binary", "nocase", "rtrim");

  private SpareIndexes() {}

  /** Whether the file omits them. */
  public static boolean areOmitted(Connection connection) throws SQLException {
    return Statements.number(
            connection, "SELECT 1 FROM main.sqlite_schema WHERE name='" + MARKER + "'")
        != 0;
  }

  /** Those that a file with this schema lacks. Its tables must exist. */
  public static List<SchemaObject> omitted(Connection connection, FileSchema schema)
      throws SQLException {
    if (!areOmitted(connection)) {
      return List.of();
    }
    Set<String> read = readForSearchIndexes(schema);
    return withoutConstraint(connection, schema).stream()
        .filter(
            it ->
                !read.contains(
                    Sql.fold(Objects.requireNonNull(schema.tables().get(it.table())).name())))
        .toList();
  }

  /** The tables that are read by triggers that use a virtual table, also through views. */
  private static Set<String> readForSearchIndexes(FileSchema schema) {
    Set<String> virtual = new HashSet<>();
    Map<String, String> views = new HashMap<>();
    List<String> triggers = new ArrayList<>();
    for (SchemaObject object : schema.objects()) {
      switch (object.kind()) {
        case VIRTUAL_TABLE -> virtual.add(Sql.fold(object.name()));
        case VIEW -> views.put(Sql.fold(object.name()), object.sql());
        case TRIGGER -> triggers.add(object.sql());
        case INDEX -> {}
      }
    }
    Set<String> read = new HashSet<>();
    triggers.stream()
        .filter(sql -> virtual.stream().anyMatch(TriggerSql.parse(sql)::uses))
        .forEach(sql -> addSources(sql, views, read));
    return read;
  }

  private static void addSources(String sql, Map<String, String> views, Set<String> read) {
    for (String name : TriggerSql.sources(SqlTokens.of(sql))) {
      if (read.add(name) && views.containsKey(name)) {
        addSources(views.get(name), views, read);
      }
    }
  }

  private static List<SchemaObject> withoutConstraint(Connection connection, FileSchema schema)
      throws SQLException {
    Set<List<String>> references = new HashSet<>();
    for (ForeignKey key : ForeignKey.all(connection)) {
      key.from().forEach(column -> references.add(List.of(key.child(), column)));
    }
    // A trigger or view that demands an index cannot be compiled without it.
    Set<String> demanded = new HashSet<>();
    schema.objects().forEach(it -> demanded.addAll(namesAfter("BY", SqlTokens.of(it.sql()))));
    return schema.objects().stream()
        .filter(
            it -> it.kind() == SchemaObject.Kind.INDEX && !demanded.contains(Sql.fold(it.name())))
        .filter(it -> isSpare(it, schema.tables().get(it.table()), references))
        .toList();
  }

  /** An expression or a condition can fail for a row, so only indexes of stored columns count. */
  private static boolean isSpare(
      SchemaObject index, @Nullable MigratedTable table, Set<List<String>> references) {
    List<Token> tokens = SqlTokens.of(index.sql());
    int open = SqlTokens.firstBracket(tokens);
    if (table == null
        || tokens.get(1).is("UNIQUE")
        || SqlTokens.afterBrackets(tokens, open) < tokens.size()
        || hasOwnCollation(tokens)
        || hasOwnCollation(SqlTokens.of(table.sql()))
        || references.contains(
            List.of(Sql.fold(table.name()), Sql.fold(tokens.get(open + 1).value())))) {
      return false;
    }
    for (int at = open + 1; at < tokens.size(); at++) {
      if (!tokens.get(at).name() || table.column(tokens.get(at++).value()).isEmpty()) {
        return false;
      }
      at += tokens.get(at).is("COLLATE") ? 2 : 0;
      at += tokens.get(at).is("ASC") || tokens.get(at).is("DESC") ? 1 : 0;
      if (!tokens.get(at).symbol(',') && !tokens.get(at).symbol(')')) {
        return false;
      }
    }
    return true;
  }

  /** Marmot's SQLite could not create such an index again. */
  private static boolean hasOwnCollation(List<Token> tokens) {
    return !BUILT_IN_COLLATIONS.containsAll(namesAfter("COLLATE", tokens));
  }

  private static List<String> namesAfter(String keyword, List<Token> tokens) {
    return IntStream.range(1, tokens.size())
        .filter(at -> tokens.get(at - 1).is(keyword))
        .mapToObj(at -> Sql.fold(tokens.get(at).value()))
        .toList();
  }

  /** Drops them, and has schema changes create none from now on. In a transaction. */
  public static void omit(Connection mirror) throws SQLException {
    Statements.execute(mirror, "CREATE TABLE IF NOT EXISTS main." + MARKER + "(unused)");
    for (SchemaObject index : omitted(mirror, SchemaMemory.ofSnapshot(mirror).schema())) {
      Statements.execute(mirror, "DROP INDEX IF EXISTS main." + Sql.quote(index.name()));
    }
    SchemaMemory.keepKnown(mirror);
  }

  /** Gives a copy of a mirror all indexes of its schema. In a transaction. */
  public static void restore(Connection copy) throws SQLException {
    if (areOmitted(copy)) {
      Set<String> present = new HashSet<>();
      try (Query names =
          new Query(copy, "SELECT name FROM main.sqlite_schema WHERE type='index'")) {
        names.forEach(row -> present.add(Sql.fold(row.text(0))));
      }
      for (SchemaObject index : withoutConstraint(copy, SchemaMemory.ofSnapshot(copy).schema())) {
        if (!present.contains(Sql.fold(index.name()))) {
          Statements.execute(copy, index.sql());
        }
      }
      Statements.execute(copy, "DROP TABLE main." + MARKER);
      SchemaMemory.keepKnown(copy);
    }
  }
}
