package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.file.ddl.state.SpareIndexes;
import dev.marmot.sqlite.migration.apply.SchemaRows.SchemaRow;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TriggerSql;
import dev.marmot.sqlite.schema.VersionDependence;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What stands on the tables of a file while they are converted: indexes, views, triggers and
 * virtual tables. Confined to one conversion.
 */
final class Dependants {
  /** A full-text table may take its columns from a view, and a trigger may need that table. */
  private static final List<Kind> ORDER =
      List.of(Kind.VIEW, Kind.VIRTUAL_TABLE, Kind.INDEX, Kind.TRIGGER);

  private final Connection connection;
  private final FileSchema from;
  private final FileSchema to;
  private final SchemaRows schema;
  private final RefusedTables refused;
  private final Set<SchemaObject> created = new HashSet<>();
  private final Map<SchemaObject, String> held = new LinkedHashMap<>();

  Dependants(
      Connection connection,
      FileSchema from,
      FileSchema to,
      SchemaRows schema,
      RefusedTables refused) {
    this.refused = refused;
    this.connection = connection;
    this.from = from;
    this.to = to;
    this.schema = schema;
  }

  /**
   * Drops what is to go or to change, and all triggers of the tables that change, Marmot's among
   * them. Indexes of tables that are copied go with the old table.
   *
   * @param changed tables that do not stay to the letter, as they were
   */
  void drop(List<MigratedTable> changed) throws SQLException {
    for (SchemaRow row : schema.of(changed.stream().map(MigratedTable::name).toList())) {
      boolean own = row.type().equals("index") && Sql.isOwn(row.name());
      if (row.type().equals("trigger") || own) {
        drop(row.type(), row.name());
      }
    }
    Map<Long, List<SchemaObject>> before = triggers(from);
    Map<Long, List<SchemaObject>> after = triggers(to);
    Map<String, List<SchemaObject>> byName =
        to.objects().stream().collect(Collectors.groupingBy(it -> Sql.fold(it.name())));
    for (SchemaObject object : from.objects()) {
      List<SchemaObject> named = byName.getOrDefault(Sql.fold(object.name()), List.of());
      boolean stays =
          switch (object.kind()) {
            // Triggers fire in the order in which they were created, so one that changes moves all.
            case TRIGGER -> Objects.equals(before.get(object.table()), after.get(object.table()));
            case INDEX -> named.stream().anyMatch(other -> sameIndex(from, object, to, other));
            default -> named.contains(object);
          };
      if (!stays) {
        drop(object.type(), object.name());
      }
    }
  }

  /** By table. Those of views stand with the views, because a view takes its triggers along. */
  private static Map<Long, List<SchemaObject>> triggers(FileSchema schema) {
    return schema.objects().stream()
        .filter(it -> it.kind() == Kind.TRIGGER || (it.table() == 0 && it.kind() == Kind.VIEW))
        .collect(Collectors.groupingBy(SchemaObject::table));
  }

  /** Whether an index keeps its entries, whatever its table and columns are called then. */
  static boolean sameIndex(FileSchema from, SchemaObject index, FileSchema to, SchemaObject other) {
    MigratedTable before = from.tables().get(index.table());
    MigratedTable after = to.tables().get(index.table());
    return other.is(Kind.INDEX, index.name())
        && other.table() == index.table()
        && before != null
        && after != null
        && ((before.equals(after) && index.equals(other))
            || IdentifiedText.ofIndex(from, before, index.sql())
                .equals(IdentifiedText.ofIndex(to, after, other.sql())));
  }

  private void drop(String type, String name) throws SQLException {
    Statements.execute(connection, "DROP " + type + " IF EXISTS main." + Sql.quote(name));
  }

  /**
   * Creates what is missing, each kind in the order of its author.
   *
   * @return the table with a row that an index refuses; empty when all is there
   */
  Optional<MigratedTable> create() throws SQLException {
    Set<String> there =
        schema.declared().stream()
            .map(row -> row.type() + " " + Sql.fold(row.name()))
            .collect(Collectors.toSet());
    List<SchemaObject> objects = new ArrayList<>(to.objects());
    objects.removeAll(Set.copyOf(SpareIndexes.omitted(connection, to)));
    objects.sort(Comparator.comparingInt(object -> ORDER.indexOf(object.kind())));
    for (SchemaObject object : objects) {
      Optional<String> lacking = missingTableOf(object);
      if (lacking.isPresent()) {
        // With it, every write to its table would fail.
        drop(object.type(), object.name());
        held.put(object, "it uses " + lacking.get() + ", which cannot be created here");
      } else if (!there.contains(object.type() + " " + Sql.fold(object.name()))
          && !held.containsKey(object)
          && !create(object)) {
        return Optional.ofNullable(to.tables().get(object.table()));
      }
    }
    return Optional.empty();
  }

  /** The virtual table that a trigger uses and that could not be created. */
  private Optional<String> missingTableOf(SchemaObject trigger) {
    return held.keySet().stream()
        .filter(object -> trigger.kind() == Kind.TRIGGER && object.kind() == Kind.VIRTUAL_TABLE)
        .map(SchemaObject::name)
        .filter(table -> TriggerSql.parse(trigger.sql()).uses(table))
        .findFirst();
  }

  /** False when an index refuses a row: a duplicate, or a value for which its expression fails. */
  private boolean create(SchemaObject object) throws SQLException {
    if (object.kind() == Kind.INDEX) {
      String table = Objects.requireNonNull(to.tables().get(object.table())).name();
      Optional<String> refusal =
          VersionDependence.refusal(connection, table, object.name(), object.sql());
      if (refusal.isPresent()) {
        held.put(object, refusal.get());
        return true;
      }
    }
    boolean compiled = false;
    try (PreparedStatement statement = connection.prepareStatement(object.sql())) {
      compiled = true;
      statement.execute();
    } catch (SQLException e) {
      if (!SqliteError.refusesRow(e)) {
        throw e;
      }
      if (compiled
          && object.kind() == Kind.INDEX
          && !refused.contains(object.table())
          && hasRows(object)) {
        return false;
      }
      held.put(object, SqliteError.reason(e));
      return true;
    }
    created.add(object);
    return true;
  }

  private boolean hasRows(SchemaObject index) throws SQLException {
    String table = Objects.requireNonNull(to.tables().get(index.table())).name();
    return Statements.number(
            connection, "SELECT EXISTS(SELECT 1 FROM main." + Sql.quote(table) + ")")
        != 0;
  }

  /** The indexes of a new table, before it has rows. */
  void createIndexes(MigratedTable table) throws SQLException {
    List<SchemaObject> omitted = SpareIndexes.omitted(connection, to);
    for (SchemaObject object : to.objects()) {
      if (object.table() == table.id()
          && object.kind() == Kind.INDEX
          && !omitted.contains(object)) {
        var unused = create(object);
      }
    }
  }

  Set<SchemaObject> created() {
    return created;
  }

  /** What this SQLite cannot create, with its reasons. */
  Map<SchemaObject, String> held() {
    return held;
  }
}
