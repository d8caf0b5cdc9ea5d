package dev.marmot.sqlite.file.search;

import dev.marmot.proto.v1.IndexState.Origin;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.schema.DocumentTables;
import dev.marmot.sqlite.schema.IndexDeclaration;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger.Event;
import dev.marmot.sqlite.schema.TriggerSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** A full-text or R-Tree table with everything in a schema that feeds it. Immutable. */
public final class SearchIndex {
  private static final Set<String> ROWID = Set.of("rowid", "_rowid_", "oid", "docid");

  private final FileSchema schema;
  private final SchemaObject table;
  private final IndexDeclaration declaration;
  private final List<SchemaObject> triggers;
  private final List<String> texts = new ArrayList<>();

  /** All names in the texts, in lower case. */
  private final Set<String> words = new HashSet<>();

  /** Tables and views that it is derived from, in lower case. */
  private final Set<String> inputs = new HashSet<>();

  private SearchIndex(FileSchema schema, SchemaObject table, IndexDeclaration declaration) {
    this.schema = schema;
    this.table = table;
    this.declaration = declaration;
    this.triggers =
        schema.objects().stream()
            .filter(object -> object.kind() == Kind.TRIGGER && object.table() != 0)
            .filter(object -> TriggerSql.parse(object.sql()).writes().contains(key()))
            .toList();
    texts.add(table.sql());
    words.addAll(words(table.sql()));
    declaration.external().map(Sql::fold).ifPresent(this::addInput);
    triggers.forEach(trigger -> addText(trigger.sql()));
  }

  /** Any name in a text may be a table: that finds too many at worst. */
  private void addText(String sql) {
    texts.add(sql);
    words.addAll(words(sql));
    words(sql).forEach(this::addInput);
  }

  private void addInput(String name) {
    if (inputs.add(name)) {
      schema.objects().stream()
          .filter(object -> object.is(Kind.VIEW, name))
          .forEach(view -> addText(view.sql()));
    }
  }

  static Set<String> words(String sql) {
    return SqlTokens.of(sql).stream()
        .filter(Token::name)
        .map(token -> Sql.fold(token.value()))
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** All of a schema. */
  public static List<SearchIndex> all(FileSchema schema) {
    return schema.objects().stream()
        .filter(object -> object.kind() == Kind.VIRTUAL_TABLE)
        .flatMap(
            table ->
                IndexDeclaration.parse(table.sql()).stream()
                    .map(declaration -> new SearchIndex(schema, table, declaration)))
        .toList();
  }

  static Optional<SearchIndex> named(FileSchema schema, String name) {
    return all(schema).stream().filter(index -> index.key().equals(Sql.fold(name))).findFirst();
  }

  public String name() {
    return table.name();
  }

  /** Its name in lower case. */
  public String key() {
    return Sql.fold(table.name());
  }

  SchemaObject table() {
    return table;
  }

  IndexDeclaration declaration() {
    return declaration;
  }

  boolean hasTriggers() {
    return !triggers.isEmpty();
  }

  /** Whether it holds values that no trigger gives it. */
  public boolean isWrittenDirectly() {
    return declaration.ownsContent() && !hasTriggers();
  }

  /** Which table its documents belong to. */
  public long identity() {
    return DocumentTables.identity(table.sql());
  }

  /** Under which its documents are logged and hashed. */
  long number() {
    return DocumentTables.number(table.sql());
  }

  /** The table of its documents, if they replicate as rows in this file. */
  Optional<TableSchema> documents(Connection connection) throws SQLException {
    return isWrittenDirectly()
        ? new SchemaReader()
            .read(connection).documents().values().stream()
                .filter(found -> found.id() == number())
                .findFirst()
        : Optional.empty();
  }

  /** Whether the application writes the very same table directly under another schema, too. */
  boolean isWrittenDirectlyIn(FileSchema other) {
    return other.objects().contains(table)
        && named(other, name()).filter(SearchIndex::isWrittenDirectly).isPresent();
  }

  /** The insert triggers that write it, by their table. */
  Map<MigratedTable, List<String>> insertTriggers() {
    Map<MigratedTable, List<String>> found = new LinkedHashMap<>();
    for (SchemaObject trigger : triggers) {
      MigratedTable on = schema.tables().get(trigger.table());
      if (on != null && TriggerSql.parse(trigger.sql()).event() == Event.INSERT) {
        found.computeIfAbsent(on, unused -> new ArrayList<>()).add(trigger.sql());
      }
    }
    return found;
  }

  /** The ways to derive it from rows, the most likely first. */
  List<Origin> derivations() {
    int feeding = insertTriggers().size();
    List<Origin> ways = new ArrayList<>(feeding == 0 ? List.of() : List.of(Origin.TRIGGERS));
    if (declaration.external().isPresent()) {
      ways.add(feeding == 1 ? 1 : 0, Origin.REBUILD);
    }
    return ways;
  }

  /** The replicated tables that it is derived from. */
  public List<MigratedTable> sources() {
    return schema.tables().values().stream()
        .filter(source -> inputs.contains(Sql.fold(source.name())))
        .sorted(Comparator.comparingLong(MigratedTable::id))
        .toList();
  }

  /** Changes whenever the same rows may give another index. */
  long definition() {
    List<String> parts = new ArrayList<>(new TreeSet<>(texts));
    for (MigratedTable source : sources()) {
      parts.add(source.id() + " " + source.key());
      source.columns().stream()
          .filter(column -> words.contains(Sql.fold(column.name())))
          .forEach(column -> parts.add(column.id() + " " + column.name()));
    }
    return NameIds.of(String.join("\n", parts));
  }

  /** Whether a schema change may have changed its content without its triggers. */
  boolean isAffectedSince(FileSchema before) {
    return named(before, name()).filter(old -> old.definition() == definition()).isEmpty()
        || sources().stream().anyMatch(source -> isRewritten(source, before))
        || schema.objects().stream()
            .filter(object -> object.kind() == Kind.INDEX && !before.objects().contains(object))
            .filter(index -> words(index.sql()).contains("unique"))
            .anyMatch(index -> sources().stream().anyMatch(s -> s.id() == index.table()));
  }

  /** Whether more has changed than that columns were appended. */
  private static boolean isRewritten(MigratedTable source, FileSchema before) {
    MigratedTable old = before.tables().get(source.id());
    if (old == null || old.equals(source)) {
      return old == null;
    }
    List<TableText.Definition> was = TableText.parse(old.sql()).columns();
    List<Token> last = was.get(was.size() - 1).tokens();
    int end = last.get(last.size() - 1).end();
    return source.columns().size() <= old.columns().size()
        || !source.sql().startsWith(old.sql().substring(0, end))
        || !source.sql().endsWith(old.sql().substring(end));
  }

  /**
   * Whether a document has the same id on every node. It has not if SQLite chooses the id, or if
   * the id may be the rowid of a table with another key.
   */
  boolean hasStableIds(Connection connection) throws SQLException {
    if (usesLocalRowids(connection)) {
      return false;
    }
    return declaration.family() == IndexDeclaration.Family.RTREE
        || insertTriggers().values().stream().flatMap(List::stream).allMatch(this::givesIds);
  }

  /** Whether each insert of a trigger into this index names the rowid among its columns. */
  private boolean givesIds(String trigger) {
    List<Token> tokens = SqlTokens.of(trigger);
    for (int i = 1; i < tokens.size(); i++) {
      if (tokens.get(i - 1).is("INTO")
          && Sql.fold(tokens.get(i).value()).equals(key())
          && tokens.subList(i + 1, SqlTokens.afterBrackets(tokens, i + 1)).stream()
              .noneMatch(column -> ROWID.contains(Sql.fold(column.value())))) {
        return false;
      }
    }
    return true;
  }

  /** Whether it may hold rowids that are not the key of their table, and so differ by node. */
  boolean usesLocalRowids(Connection connection) throws SQLException {
    for (MigratedTable source : sources()) {
      if (hasLocalRowids(connection, source)) {
        return declaration.external().isPresent() || words.stream().anyMatch(ROWID::contains);
      }
    }
    return false;
  }

  static boolean hasLocalRowids(Connection connection, MigratedTable source) throws SQLException {
    try (Query query =
        new Query(connection, "SELECT 1 FROM pragma_index_list(?1,'main') WHERE origin='pk'")) {
      return hasRowid(source) && !source.rowidKey() && query.bind(1, source.name()).number(0) != 0;
    }
  }

  static boolean hasRowid(MigratedTable source) {
    return TableText.parse(source.sql()).options().stream().noneMatch(token -> token.is("WITHOUT"));
  }

  /** Whether it also indexes a table that does not replicate, whose values must stay here. */
  public boolean isLocal(Connection connection) throws SQLException {
    boolean[] local = {false};
    try (Query query =
        new Query(
            connection,
            "SELECT type='table',tbl_name,sql FROM main.sqlite_schema WHERE rootpage>0"
                + " AND type='table' OR type='trigger' AND tbl_name COLLATE NOCASE IN"
                + " (SELECT name FROM main.sqlite_schema WHERE type='table')")) {
      query.forEach(
          row ->
              local[0] |=
                  schema.table(row.text(1)).isEmpty()
                      && (row.number(0) != 0
                          ? inputs.contains(Sql.fold(row.text(1)))
                          : TriggerSql.parse(row.text(2)).writes().contains(key())));
    }
    return local[0];
  }
}
