package dev.marmot.sqlite.apply;

import com.google.common.collect.MapMaker;
import dev.marmot.sqlite.apply.local.LocalFollower;
import dev.marmot.sqlite.file.db.HiddenTriggers;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.document.DeleteFlags;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.DocumentTables;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the application's triggers from running inside an apply transaction: their effects arrive
 * as rows of their own. Confined to the applier thread, {@link #passedIndexes} excepted.
 *
 * <p>Usually the connection {@linkplain HiddenTriggers does not know them}, nor Marmot's own.
 * Otherwise they are dropped at the first write to their table and re-created from their own text
 * before the commit, each in its place in the schema table, because SQLite fires triggers in that
 * order, ours among them. The schema cookie is put back: applications do not even parse the schema
 * again, and a crash rolls it all back (see {@code HiddenTriggers}).
 */
public final class TriggerSuspension {
  private static final Logger log = LoggerFactory.getLogger(TriggerSuspension.class);

  private final Connection connection;
  private final InstantSource clock;
  private final Set<String> tables = new HashSet<>();
  private final Set<String> withoutOwn = new HashSet<>();
  private final List<Trigger> dropped = new ArrayList<>();
  private final Set<String> pastIndex = new HashSet<>();
  private final Map<String, Passed> passedIndexes = new ConcurrentHashMap<>();

  /** By identity, so each version of a table is probed once. */
  private final Map<TableSchema, Optional<SQLException>> missingTokenizers =
      new MapMaker().weakKeys().makeMap();

  private final DeleteFlags flags;
  private final LocalFollower local;
  private final HiddenTriggers hidden;
  private final Supplier<DatabaseSchema> schema;
  private boolean changed;

  TriggerSuspension(Connection connection, InstantSource clock, Supplier<DatabaseSchema> schema) {
    this.hidden = HiddenTriggers.on(connection);
    this.schema = schema;
    this.flags = new DeleteFlags(connection);
    this.local = new LocalFollower(connection);
    this.connection = connection;
    this.clock = clock;
  }

  /** Tables that were last written past their search index, when, and why. Thread-safe. */
  public Map<String, Passed> passedIndexes() {
    return Map.copyOf(passedIndexes);
  }

  /** What the suspended triggers, and foreign keys, still do here. */
  public LocalFollower local() {
    return local;
  }

  /** Nothing is suspended any more: the transaction is over. */
  void reset() {
    tables.clear();
    withoutOwn.clear();
    dropped.clear();
    pastIndex.clear();
    flags.reset();

    changed = false;
  }

  /** Call first in a transaction, unless that continues a change of the schema. */
  void hide() throws SQLException {
    if (!hidden.areHidden()) {
      Set<String> suspended =
          schema.get().tables().values().stream()
              .flatMap(table -> table.userTriggers().stream())
              .filter(trigger -> !trigger.runsOnReplicas())
              .map(UserTrigger::name)
              .collect(Collectors.toSet());
      hidden.hide(name -> Sql.isOwn(name) || suspended.contains(name));
    }
  }

  /** From now on, all triggers run that are not dropped. */
  void reveal() throws SQLException {
    hidden.reveal();
  }

  /** Enough for a table that only {@link #write} writes. */
  void watch(TableSchema table) throws SQLException {
    if (table.shadow().isPresent() || (!table.userTriggers().isEmpty() && keepsIndex(table))) {
      flags.watch();
    }
    local.watch(table);
  }

  /** Drops the triggers of the table that must not run here, once per transaction. */
  public void suspend(TableSchema table) throws SQLException {
    watch(table);
    suspend(table.name(), table.userTriggers());
  }

  void suspend(String table, List<UserTrigger> triggers) throws SQLException {
    if (triggers.isEmpty() || !tables.add(table)) {
      return;
    }
    for (UserTrigger trigger : triggers) {
      if (trigger.runsOnReplicas()) {
        flags.watch();
      } else {
        drop(trigger);
      }
    }
  }

  /**
   * Drops Marmot's own triggers of a table, too. What they log is deleted before the commit anyway,
   * and with any trigger SQLite copies each page that a statement changes.
   */
  void suspendOwn(String table) throws SQLException {
    if (hidden.areHidden() || !withoutOwn.add(table)) {
      return;
    }
    List<String> names = new ArrayList<>();
    try (Query own =
        new Query(
            connection,
            "SELECT rowid,sql,name FROM main.sqlite_master WHERE type='trigger' AND tbl_name=?1 COLLATE NOCASE AND name GLOB ?2")) {
      own.bind(1, table)
          .bind(2, Sql.OWN_PREFIX + "*")
          .forEach(
              row -> {
                dropped.add(new Trigger(row.number(0), row.text(1)));
                names.add(row.text(2));
              });
    }
    for (String name : names) {
      changed = true;
      Statements.execute(connection, "DROP TRIGGER main." + Sql.quote(name));
    }
  }

  /**
   * Writes a row of the table. An index that triggers of the table keep is derived from the rows
   * and decides nothing about them: where it refuses a row, for whatever reason, the row is written
   * past it. What SQLite refuses without those triggers too, it refuses for the row's own sake.
   */
  public int write(TableSchema table, RowWrite write) throws SQLException {
    if (!table.userTriggers().isEmpty() && keepsIndex(table)) {
      if (!missingTokenizers.containsKey(table)) {
        missingTokenizers.put(table, missingTokenizer(table));
      }
      Optional<SQLException> missing = missingTokenizers.getOrDefault(table, Optional.empty());
      if (missing.isPresent()) {
        return pastIndex(table, write, missing.get(), true);
      }
    }
    dropUnlessHidden(table);
    try {
      return write.run();
    } catch (SQLException e) {
      boolean lasting = SqliteError.isDamagedIndex(e) || SqliteError.isStatementFault(e);
      if (!(lasting || SqliteError.refusesRow(e)) || !keepsIndex(table)) {
        throw e;
      }
      return pastIndex(table, write, e, lasting);
    }
  }

  /**
   * After a drop SQLite parses the whole schema again, which can cost many times a small commit.
   */
  private void dropUnlessHidden(TableSchema table) {
    try {
      if (!tables.contains(table.name())
          && !table.userTriggers().stream().allMatch(UserTrigger::runsOnReplicas)
          && !hidden.areHidden()) {
        suspend(table);
      }
    } catch (SQLException e) { // it must not pass for a refusal of the row
      throw SqliteReplicationException.cannot("suspend the triggers of table " + table.name(), e);
    }
  }

  /** A write to an FTS5 index without its tokenizer would make the whole transaction fail. */
  private Optional<SQLException> missingTokenizer(TableSchema table) throws SQLException {
    Set<String> named =
        table.userTriggers().stream()
            .flatMap(trigger -> SqlTokens.of(trigger.sql()).stream())
            .map(token -> Sql.fold(token.value()))
            .collect(Collectors.toSet());
    List<String> indexes = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT name FROM main.sqlite_master WHERE sql LIKE 'CREATE VIRTUAL%fts5%tokenize%'")) {
      query.forEach(row -> indexes.add(row.text(0)));
    }
    indexes.removeIf(name -> !named.contains(Sql.fold(name)));
    for (String index : indexes) {
      Optional<SQLException> fault =
          DocumentTables.searchFault(connection, index).filter(SqliteError::lacksExtension);
      if (fault.isPresent()) {
        return fault;
      }
    }
    return Optional.empty();
  }

  private boolean keepsIndex(TableSchema table) {
    return !pastIndex.contains(table.name())
        && table.userTriggers().stream().anyMatch(UserTrigger::runsOnReplicas);
  }

  /**
   * @param lasting the next row would meet the same fault: the triggers stay away until the end of
   *     the transaction; the next transaction tries anew
   */
  private int pastIndex(TableSchema table, RowWrite write, SQLException refusal, boolean lasting)
      throws SQLException {
    suspend(table);
    List<UserTrigger> kept =
        table.userTriggers().stream().filter(UserTrigger::runsOnReplicas).toList();
    int before = dropped.size();
    for (UserTrigger trigger : kept) {
      drop(trigger);
    }
    boolean written = false;
    try {
      int rows = write.run();
      written = true;
      return rows;
    } finally {
      if (written) {
        passed(table, refusal);
      }
      if (written && lasting) {
        pastIndex.add(table.name());
      } else {
        create(dropped.subList(before, dropped.size()));
      }
    }
  }

  private void passed(TableSchema table, SQLException refusal) {
    Passed passed = new Passed(clock.instant(), SqliteError.reason(refusal));
    if (passedIndexes.put(table.name(), passed) == null) {
      log.atWarn()
          .addKeyValue("table", table.name())
          .addKeyValue("reason", passed.reason())
          .log("search index rejects rows, continuing without it");
    }
  }

  private void drop(UserTrigger trigger) throws SQLException {
    changed = true;
    dropped.add(place(trigger));
    Statements.execute(connection, "DROP TRIGGER main." + Sql.quote(trigger.name()));
  }

  private Trigger place(UserTrigger trigger) throws SQLException {
    try (Query query =
        new Query(
            connection, "SELECT rowid FROM main.sqlite_master WHERE type='trigger' AND name=?")) {
      return new Trigger(query.bind(1, trigger.name()).number(0), trigger.sql());
    }
  }

  /** Puts all back, with the schema cookie that the transaction found. */
  void restore(long schemaVersion) throws SQLException {
    flags.set();
    if (changed) {
      create(dropped);
      Statements.execute(connection, "PRAGMA main.schema_version = " + schemaVersion);
    }
    reset();
  }

  /** Puts some back, each in its place. */
  private void create(List<Trigger> some) throws SQLException {
    if (some.isEmpty()) {
      return;
    }
    some.sort(Comparator.comparingLong(Trigger::place));
    Statements.execute(connection, "PRAGMA writable_schema=ON");
    try {
      for (Trigger trigger : some) {
        Statements.execute(connection, trigger.sql());
        // A new object comes last, behind all places that are to be filled yet.
        Statements.execute(
            connection,
            "UPDATE main.sqlite_master SET rowid="
                + trigger.place()
                + " WHERE rowid=(SELECT max(rowid) FROM main.sqlite_master)");
      }
    } finally {
      Statements.execute(connection, "PRAGMA writable_schema=OFF");
    }
    some.clear();
  }

  /** A trigger's rowid in the schema table, and its text. */
  private record Trigger(long place, String sql) {}

  /** When an index was last passed, and what SQLite said. Immutable. */
  public record Passed(Instant time, String reason) {}

  /** Writes rows of a table; undone when it fails. */
  public interface RowWrite {
    int run() throws SQLException;
  }
}
