package dev.marmot.sqlite.migration.apply;

import com.google.common.collect.Sets;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.migration.apply.SchemaRows.SchemaRow;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.VersionDependence;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a conversion would keep the application waiting for is done before it, in short transactions
 * (docs/internals/schema.md#large-tables). Confined to the applier's thread, outside a transaction,
 * with foreign keys and CHECK constraints off.
 */
public final class Preparation {
  private static final Logger log = LoggerFactory.getLogger(Preparation.class);
  private static final String REMOVE = "remove an old table";
  private static final int FIRST_ROWS = 2_000;

  private final Connection connection;
  private final FileSchema from;
  private final List<PreparedTable> tables;

  /** They go later, with all their rows. */
  private final List<MigratedTable> dropped;

  private final Duration locked;

  private Preparation(
      Connection connection,
      FileSchema from,
      List<PreparedTable> tables,
      List<MigratedTable> dropped,
      Duration locked) {
    this.connection = connection;
    this.from = from;
    this.tables = tables;
    this.dropped = dropped;
    this.locked = locked;
  }

  /**
   * Fills new tables beside those whose conversion takes longer.
   *
   * @param writer for what changes the schema of the connection's file
   * @param most how long the application may be kept from writing
   * @param writable whether it can write at all; otherwise indexes are built at once
   */
  public static Preparation run(
      Connection connection,
      SchemaWriter writer,
      FileSchema from,
      FileSchema to,
      Duration most,
      boolean writable)
      throws SQLException {
    Map<String, Long> numbers = Hooks.numbers(connection);
    Set<Long> altered = new HashSet<>();
    Sets.symmetricDifference(Set.copyOf(from.objects()), Set.copyOf(to.objects()))
        .forEach(it -> altered.add(it.table()));
    List<PreparedTable> tables = new ArrayList<>();
    List<MigratedTable> dropped = new ArrayList<>();
    Duration locked = Duration.ZERO;
    for (MigratedTable old : from.tables().values()) {
      MigratedTable table = to.tables().get(old.id());
      Long number = numbers.get(Sql.fold(old.name()));
      if (table != null && (number == null || (old.equals(table) && !altered.contains(old.id())))) {
        continue; // it stays as it is, or does not replicate here
      }
      Duration estimate = LockEstimate.of(connection, from, to, old);
      boolean onlyIndexes = LockEstimate.onlyIndexes(from, to, old);
      boolean slow =
          (writable || !onlyIndexes) && LockEstimate.mayExceed(estimate, most, onlyIndexes);
      boolean done = slow && table == null;
      if (done) {
        dropped.add(old);
      } else if (slow
          && table != null
          && number != null
          && canBePrepared(old, table)
          && mayCreate(connection, old, indexes(from, to, table))) {
        PreparedTable prepared =
            new PreparedTable(connection, old, table, indexes(from, to, table), number);
        log.atInfo()
            .addKeyValue("table", table.name())
            .log("building the changed table in the background");
        done = attempt(() -> prepared.fill(writer, most));
        if (done) {
          tables.add(prepared);
        }
      }
      if (!done) {
        locked = locked.plus(estimate);
        List<SchemaObject> kept = LockEstimate.kept(from, to, old.id());
        for (SchemaObject index : LockEstimate.indexes(from, old.id())) {
          if (!kept.contains(index)) {
            readAhead(connection, index.name());
          }
        }
      }
    }
    return new Preparation(connection, from, tables, dropped, locked);
  }

  private static boolean mayCreate(
      Connection connection, MigratedTable table, List<SchemaObject> indexes) throws SQLException {
    for (SchemaObject index : indexes) {
      if (VersionDependence.refusal(connection, table.name(), index.name(), index.sql())
          .isPresent()) {
        return false;
      }
    }
    return true;
  }

  /** Those whose names no other table's index has yet. */
  private static List<SchemaObject> indexes(FileSchema from, FileSchema to, MigratedTable table) {
    return LockEstimate.indexes(to, table.id()).stream()
        .filter(
            index ->
                from.objects().stream()
                    .noneMatch(o -> o.is(Kind.INDEX, index.name()) && o.table() != table.id()))
        .toList();
  }

  /** Nothing is prepared, where nobody waits for the file. */
  public static Preparation none(Connection connection, FileSchema from) {
    return new Preparation(connection, from, List.of(), List.of(), Duration.ZERO);
  }

  /** Where rows have another identity, or hooks other names, everything is done at once. */
  static boolean canBePrepared(MigratedTable from, MigratedTable to) {
    return from.name().equals(to.name()) && from.key().equals(to.key()) && !from.rowidKey();
  }

  private interface Step {
    boolean run() throws SQLException;
  }

  /** False where rows have no room: the conversion decides about them, one by one. */
  private static boolean attempt(Step step) throws SQLException {
    try {
      return step.run();
    } catch (SQLException e) {
      if (SqliteError.refusesRow(e)) {
        return false;
      }
      throw e;
    }
  }

  /** How long the rest will keep the application from writing; an estimate. */
  public Duration locked() {
    return locked;
  }

  /** The name under which the new version of a table is filled, if it is. */
  Optional<String> placeOf(long table) {
    return tables.stream().anyMatch(prepared -> prepared.table().id() == table)
        ? Optional.of(PreparedTable.NEW + Long.toHexString(table))
        : Optional.empty();
  }

  /** Whether it was made for this schema of the file. */
  public boolean isFor(FileSchema schema) {
    return from.equals(schema);
  }

  /**
   * Puts the new tables into the places of the old ones, in the transaction of the conversion.
   *
   * @return the schema that the file has then
   */
  public FileSchema takeOver() throws SQLException {
    SchemaRows schema = new SchemaRows(connection);
    Map<Long, MigratedTable> known = new LinkedHashMap<>(from.tables());
    List<SchemaObject> objects = from.objects();
    for (MigratedTable table : dropped) {
      PreparedTable.putAway(connection, schema, table);
      known.remove(table.id());
      objects = objects.stream().filter(o -> o.table() != table.id()).toList();
    }
    for (PreparedTable table : tables) {
      if (attempt(table::catchUp)) {
        table.exchange(schema);
        long id = table.table().id();
        known.put(id, table.table());
        objects =
            Stream.concat(
                    objects.stream().filter(o -> o.kind() != Kind.INDEX || o.table() != id),
                    table.indexes().stream())
                .toList();
      }
    }
    return new FileSchema(
        known,
        objects,
        from.userVersion(),
        from.applicationId(),
        from.usedIds(),
        from.changes(),
        from.version());
  }

  /** Removes what is left of old tables, and of preparations that were not finished. */
  public static void clean(Connection connection, SchemaWriter writer, Duration most)
      throws SQLException {
    List<SchemaRow> left =
        new SchemaRows(connection).ofPrefixes(PreparedTable.OLD, PreparedTable.NEW);
    for (SchemaRow index : left) {
      if (index.type().equals("index") && !index.sql().isEmpty()) {
        readAhead(connection, index.name());
        drop(connection, writer, index);
      }
    }
    for (SchemaRow table : left) {
      if (table.type().equals("table")) {
        empty(connection, writer, table, most);
        drop(connection, writer, table);
      }
    }
  }

  /**
   * SQLite drops an index in one piece, and reads each of its pages for that. They are fetched from
   * the disk before the lock is taken (sqlite.org/dbstat.html).
   */
  private static void readAhead(Connection connection, String index) throws SQLException {
    // In main, a table of the application's could have this name.
    try (Query pages =
        new Query(connection, "SELECT pageno FROM temp.dbstat('main',1) WHERE name=?1")) {
      var unused = pages.bind(1, index).number(0);
    }
  }

  private static void drop(Connection connection, SchemaWriter writer, SchemaRow left)
      throws SQLException {
    String sql = "DROP " + left.type() + " main." + Sql.quote(left.name());
    var unused =
        writer.write(
            REMOVE,
            () -> {
              Statements.execute(connection, sql);
              return true;
            });
  }

  /** Dropping a table with all its rows would take long. */
  private static void empty(
      Connection connection, SchemaWriter writer, SchemaRow table, Duration most)
      throws SQLException {
    Optional<String> rowid = RowCopy.rowidName(TableText.parse(table.sql()));
    String identity = rowid.isPresent() ? rowid.get() : key(connection, table);
    if (identity.isEmpty()) {
      return;
    }
    try (Query rows =
        new Query(
            connection,
            "DELETE FROM main.%1$s WHERE (%2$s) IN (SELECT %2$s FROM main.%1$s LIMIT ?1)"
                .formatted(Sql.quote(table.name()), identity))) {
      StepSize steps = new StepSize(writer, FIRST_ROWS, most);
      long all =
          Statements.number(connection, "SELECT count(*) FROM main." + Sql.quote(table.name()));
      int removed = 1;
      for (long done = 0; removed > 0; done += removed) {
        writer.progress(REMOVE, done, all);
        removed = steps.run(connection, REMOVE, count -> rows.bind(1, count).update());
      }
    }
  }

  /** The columns of its primary key, which are NOT NULL where a table has no rowid. */
  private static String key(Connection connection, SchemaRow table) throws SQLException {
    List<String> columns = new ArrayList<>();
    try (Query query =
        new Query(
            connection, "SELECT name FROM pragma_table_info(?1,'main') WHERE pk ORDER BY pk")) {
      query.bind(1, table.name()).forEach(row -> columns.add(Sql.quote(row.text(0))));
    }
    return String.join(",", columns);
  }
}
