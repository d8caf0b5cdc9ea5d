package dev.marmot.sqlite.migration.apply;

import com.google.common.collect.Maps;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.migration.apply.SchemaRows.SchemaRow;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaText;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Makes a file's schema another one, and keeps its rows. Confined to the applier's thread.
 *
 * <p>The order of the steps is what makes any mixture of changes possible, also tables that
 * exchange their names: first what changes loses its triggers and goes out of the way, then names
 * and texts are written, then tables are filled, then everything comes back that stands on them, in
 * the order of its author.
 *
 * <p>The application has the file open, and must notice no more than another program's {@code ALTER
 * TABLE}. A table is converted in one of two ways:
 *
 * <ul>
 *   <li>Editing {@code sqlite_schema} serves for renames, appended columns and CHECK constraints,
 *       and takes the same time for any size of table. It evaluates no CHECK, which may call a
 *       function that only the application has. If SQLite cannot parse the result, the transaction
 *       rolls back.
 *   <li>Copying serves for all that changes how rows are stored, and for constraints that the rows
 *       must meet. A changed DEFAULT needs it too, because SQLite reads the default from the text
 *       for rows that predate {@code ADD COLUMN}.
 * </ul>
 */
public final class SchemaConversion {
  private final Connection connection;
  private final FileSchema from;
  private final FileSchema to;
  private final RowsWithoutRoom rows;
  private final SchemaRows schema;
  private final Dependants dependants;
  private final RefusedTables refused;
  private final Set<Long> thinned = new HashSet<>();

  private SchemaConversion(
      Connection connection, FileSchema from, FileSchema to, RowsWithoutRoom rows)
      throws SQLException {
    this.connection = connection;
    this.from = from;
    this.to = to;
    this.rows = rows;
    this.schema = new SchemaRows(connection);
    this.refused = RefusedTables.find(connection, from, to);
    this.dependants = new Dependants(connection, from, to, schema, refused);
  }

  /**
   * The file afterwards. Immutable.
   *
   * @param schema as capture and apply need it
   * @param held objects that this SQLite cannot create, for example because it lacks a function,
   *     each with what it says
   * @param created indexes, views, triggers and virtual tables; a search index is still empty
   * @param thinned ids of the tables that lost rows, which no trigger has seen
   */
  public record Converted(
      DatabaseSchema schema,
      Map<SchemaObject, String> held,
      Set<SchemaObject> created,
      Set<Long> thinned) {
    public Converted {
      created = Set.copyOf(created);
      thinned = Set.copyOf(thinned);
      held = Map.copyOf(held);
    }
  }

  /**
   * Converts the file. After an exception the transaction must be rolled back.
   *
   * @param connection in a transaction that has the write lock, with foreign keys and CHECK
   *     constraints off
   * @param hooks are on the tables afterwards, and know them by the same numbers
   * @param from the schema that the file has
   */
  public static Converted convert(
      Connection connection, Hooks hooks, FileSchema from, FileSchema to, RowsWithoutRoom rows)
      throws SQLException {
    Map<String, Long> numbers = Hooks.numbers(connection);
    SchemaConversion conversion = new SchemaConversion(connection, from, to, rows);
    // Only then does a table that is renamed leave alone what refers to it.
    Statements.execute(connection, "PRAGMA legacy_alter_table=ON");
    try {
      conversion.run();
    } finally {
      Statements.execute(connection, "PRAGMA legacy_alter_table=OFF");
    }
    Map<String, Long> kept = new HashMap<>();
    for (MigratedTable old : from.tables().values()) {
      Long number = numbers.get(Sql.fold(old.name()));
      MigratedTable table = to.tables().get(old.id());
      if (number != null && table != null) {
        kept.put(Sql.fold(table.name()), number);
      }
    }

    return new Converted(
        hooks.renew(connection, kept).schema(),
        conversion.dependants.held(),
        conversion.dependants.created(),
        conversion.thinned);
  }

  private void run() throws SQLException {
    List<MigratedTable> renamed = new ArrayList<>();
    Map<MigratedTable, MigratedTable> copied = new LinkedHashMap<>();
    List<MigratedTable> created = new ArrayList<>();
    List<MigratedTable> extended = new ArrayList<>();
    Map<Long, MigratedTable> losing = new LinkedHashMap<>(from.tables());
    for (MigratedTable table : to.tables().values()) {
      switch (refused.contains(table.id()) ? TablePlan.KEEP : TablePlan.of(from, to, table)) {
        case KEEP -> losing.remove(table.id());
        case EXTEND -> {
          losing.remove(table.id());
          extended.add(table);
        }
        case RENAME -> renamed.add(table);
        case REBUILD -> copied.put(table, from.tables().get(table.id()));
        case CREATE -> created.add(table);
      }
    }
    List<MigratedTable> changed = List.copyOf(losing.values());
    Sequences sequences = Sequences.take(connection, changed);
    dependants.drop(changed);
    for (MigratedTable old : changed) {
      if (!to.tables().containsKey(old.id())) {
        Statements.execute(connection, "DROP TABLE main." + Sql.quote(old.name()));
      }
    }
    for (MigratedTable old : copied.values()) {
      moveAway(old);
    }
    rename(renamed, extended);
    refused.follow(schema);

    for (MigratedTable table : created) {
      schema.createTable(table.name(), plain(table).sql());
    }
    for (Map.Entry<MigratedTable, MigratedTable> copy : copied.entrySet()) {
      copy(copy.getValue(), copy.getKey(), false);
    }
    for (Optional<MigratedTable> full = dependants.create();
        full.isPresent();
        full = dependants.create()) {
      moveAway(full.get());
      copy(full.get(), full.get(), true);
    }
    writeTexts();
    sequences.giveBack(to);
    Statements.execute(connection, "PRAGMA main.user_version=" + to.userVersion());
    Statements.execute(connection, "PRAGMA main.application_id=" + to.applicationId());
  }

  private static String away(MigratedTable table) {
    return PreparedTable.OLD + Long.toHexString(table.id());
  }

  /** The text without what SQLite would check, or could not compile, until the end. */
  private static TableText plain(MigratedTable table) {
    return TableText.parse(table.sql()).withoutChecks();
  }

  /** Gives the names of a table and its indexes free. */
  private void moveAway(MigratedTable table) throws SQLException {
    for (SchemaRow row : schema.of(List.of(table.name()))) {
      if (row.sql().isEmpty()) {
        continue;
      }
      if (row.type().equals("table")) {
        schema.write(List.of(row.with(plain(table).sql())));
      } else {
        Statements.execute(connection, "DROP " + row.type() + " main." + Sql.quote(row.name()));
      }
    }
    schema.renameTable(table.name(), away(table));
  }

  /**
   * Gives tables and their columns other names, all at once, so that they may change places.
   * Columns behind the old ones come with the text: ALTER TABLE would read all rows of a STRICT
   * table for them.
   */
  private void rename(List<MigratedTable> tables, List<MigratedTable> extended)
      throws SQLException {
    Map<String, MigratedTable> byOldName = new HashMap<>();
    for (MigratedTable table : tables) {
      byOldName.put(Sql.fold(old(table).name()), table);
    }
    List<SchemaRow> changed = new ArrayList<>();
    for (SchemaRow row : schema.of(byOldName.keySet())) {
      changed.add(renamed(row, Objects.requireNonNull(byOldName.get(Sql.fold(row.table())))));
    }
    Map<String, MigratedTable> byName = Maps.uniqueIndex(extended, it -> Sql.fold(it.name()));
    for (SchemaRow row : schema.of(byName.keySet())) {
      if (row.type().equals("table")) {
        changed.add(
            withText(row, plain(Objects.requireNonNull(byName.get(Sql.fold(row.name())))).sql()));
      }
    }
    schema.write(changed);
  }

  /** What key blocks have added stays, since SQLite parses all tables after each edit. */
  private static SchemaRow withText(SchemaRow row, String sql) {
    return row.with(row.type().equals("table") ? Autoincrement.markedAs(row.sql(), sql) : sql);
  }

  private SchemaRow renamed(SchemaRow row, MigratedTable table) {
    if (row.type().equals("table")) {
      String sql = plain(table).sql();
      return new SchemaRow(row.place(), row.type(), table.name(), table.name(), sql);
    }
    if (row.sql().isEmpty()) {
      return row.automatic(table.name());
    }
    String sql =
        to.objects().stream()
            .filter(object -> object.is(Kind.INDEX, row.name()))
            .map(SchemaObject::sql)
            .findFirst()
            .orElseThrow();
    return new SchemaRow(row.place(), row.type(), row.name(), table.name(), sql);
  }

  private MigratedTable old(MigratedTable table) {
    return Objects.requireNonNull(from.tables().get(table.id()));
  }

  /**
   * Fills a new table with the rows of an old one, which was moved away and goes.
   *
   * @param full it is known that not all rows have room
   */
  private void copy(MigratedTable source, MigratedTable table, boolean full) throws SQLException {
    schema.createTable(table.name(), plain(table).sql());
    RowCopy copy = new RowCopy(connection, source, away(source), table);
    if (full || !copy.all()) {
      dependants.createIndexes(table);
      if (copy.oneByOne(rows)) {
        thinned.add(table.id());
      }
    }
    Statements.execute(connection, "DROP TABLE main." + away(source));
  }

  /** Lets every text be that of its author, to the letter, apart from what key blocks add. */
  private void writeTexts() throws SQLException {
    Map<String, String> texts = new HashMap<>();
    to.tables().values().stream()
        .filter(table -> !refused.contains(table.id()))
        .forEach(table -> texts.put(key("table", table.name()), table.sql()));
    to.objects().stream()
        .filter(object -> !refused.contains(object.table()))
        .filter(object -> !dependants.held().containsKey(object))
        .forEach(object -> texts.put(key(object.type(), object.name()), object.sql()));
    Set<String> outdated = new HashSet<>();
    for (SchemaText.Row row : schema.declared()) {
      String sql = texts.getOrDefault(key(row.type(), row.name()), row.sql());
      if (sql.equals(row.sql()) || sql.equals(Autoincrement.unmarked(row.sql()))) {
        texts.remove(key(row.type(), row.name()));
      } else {
        outdated.add(row.table());
      }
    }
    List<SchemaRow> changed = new ArrayList<>();
    for (SchemaRow row : schema.of(outdated)) {
      String sql = texts.get(key(row.type(), row.name()));
      if (sql != null && !row.sql().isEmpty()) {
        changed.add(withText(row, sql));
      }
    }
    schema.write(changed);
  }

  private static String key(String type, String name) {
    return type + " " + Sql.fold(name);
  }
}
