package dev.marmot.sqlite.hooks;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.keys.AddedAutoincrement;
import dev.marmot.sqlite.keys.Block;
import dev.marmot.sqlite.keys.BlockRule;
import dev.marmot.sqlite.keys.BlockTable;
import dev.marmot.sqlite.keys.BlockTable.Counter;
import dev.marmot.sqlite.keys.KeyChecks;
import dev.marmot.sqlite.keys.KeyLayout;
import dev.marmot.sqlite.keys.KeyOwner;
import dev.marmot.sqlite.keys.KeyPolicy;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import dev.marmot.sqlite.settings.ClusterSettings;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives the tables of a node's own file their key blocks, in the transaction that installs their
 * triggers (docs/concepts/keys.md). Thread-safe; the connection is its caller's.
 */
public final class KeyBlocks {
  /** For a copy, which stays as it is. */
  public static final KeyBlocks UNCHANGED = new KeyBlocks(Optional.empty(), null, Optional::empty);

  private final Optional<KeyOwner> owner;
  private final @Nullable Supplier<ReplicaState> state;
  private final Supplier<Optional<ClusterSettings>> settings;
  private volatile boolean forAll;
  private volatile long spreadUntilNanos = System.nanoTime();

  /** What decides about the triggers and blocks of all tables. */
  public record Wanted(Optional<KeyLayout> layout, Optional<Boolean> keepBoth) {}

  /** Why tables lack their triggers. */
  public enum Cause {
    /** Marmot is new in the file. */
    FIRST_START,
    /** The application has created them. */
    APPLICATION,
    /** Marmot has created them. */
    REPLICATION
  }

  /**
   * @param owner empty removes all blocks
   */
  public KeyBlocks(
      Optional<KeyOwner> owner,
      @Nullable Supplier<ReplicaState> state,
      Supplier<Optional<ClusterSettings>> settings) {
    this.settings = settings;
    this.owner = owner;
    this.state = state;
  }

  /**
   * Whether the {@link KeyPolicy} is for all tables; remembered, since an application may empty
   * Marmot's tables.
   */
  public boolean areForAll(Connection connection) throws SQLException {
    if (!forAll && state != null && KeyPolicy.isForAll(connection)) {
      forAll = true;
    }
    return forAll;
  }

  /** Empty if no table is to have blocks under these settings and in this state. */
  public Optional<KeyLayout> layout(Optional<ClusterSettings> under, ReplicaState now) {
    return owner
        .filter(it -> forAll)
        .flatMap(it -> KeyLayout.of(it, under, now))
        .map(it -> System.nanoTime() - spreadUntilNanos < 0 ? it.spread() : it);
  }

  /** The layout is {@linkplain KeyLayout#spread spread} for so long from now on. */
  public void spread(Duration time) {
    spreadUntilNanos = System.nanoTime() + time.toNanos();
  }

  /** As of the last commit. */
  public Wanted wanted() {
    Optional<ClusterSettings> present = settings.get();
    return new Wanted(
        state == null ? Optional.empty() : layout(present, state.get()),
        present.map(it -> it.options().keepBoth()));
  }

  private Optional<KeyLayout> layout(Connection connection) throws SQLException {
    return areForAll(connection) ? wanted().layout() : Optional.empty();
  }

  /**
   * The tables that are to have blocks: SQLite chooses their keys, and the operator has not left
   * them out. A key that references another row is copied from it. After the largest possible key,
   * SQLite chooses at random in a plain table and fails with AUTOINCREMENT.
   */
  public Set<String> tables(Connection connection, DatabaseSchema schema) throws SQLException {
    Set<String> tables = new HashSet<>();
    Optional<KeyLayout> layout = layout(connection);
    if (layout.isEmpty()) {
      return tables;
    }
    Map<String, String> checked = KeyChecks.texts(connection);
    for (TableSchema table : schema.tables().values()) {
      if (table.keyKind() == KeyKind.ROWID_ALIAS
          && !layout.get().except().match(table.name())
          && table.references().stream()
              .noneMatch(it -> it.column().equals(table.key().get(0).name()))
          && !KeyChecks.boundKey(connection, table, checked.getOrDefault(table.name(), ""))
          && Statements.number(connection, "SELECT max(rowid) FROM main." + Sql.quote(table.name()))
              < Long.MAX_VALUE) {
        tables.add(table.name());
      }
    }
    return tables;
  }

  /** Whether texts and blocks are as they should be. */
  boolean current(Connection connection, DatabaseSchema schema) throws SQLException {
    if (state == null) {
      return true;
    }
    Set<String> tables = tables(connection, schema);
    if (!AddedAutoincrement.due(connection, tables).isEmpty()) {
      return false;
    }
    if (tables.isEmpty() || !BlockSql.isComplete(connection)) {
      return tables.isEmpty() && !BlockTable.exists(connection);
    }
    Optional<KeyLayout> layout = layout(connection);
    try (BlockTable table = new BlockTable(connection)) {
      Collection<Block> blocks = table.all().values();
      return blocks.size() == tables.size()
          && blocks.stream()
              .allMatch(
                  block ->
                      layout.filter(it -> it.has(block.rule())).isPresent()
                          && tables.contains(block.table())
                          && schema.table(block.table()).orElseThrow().id() == block.number());
    }
  }

  /** Changes the texts, before the triggers are chosen. */
  void declare(Connection connection, DatabaseSchema schema) throws SQLException {
    if (state == null) {
      return;
    }
    Set<String> tables = tables(connection, schema);
    if (tables.isEmpty()) {
      remove(connection);
    } else {
      BlockSql.create(connection);
      AddedAutoincrement.set(connection, tables);
    }
  }

  /** Leaves every table as the application declared it, with the counter that SQLite would have. */
  static void remove(Connection connection) throws SQLException {
    if (BlockTable.exists(connection)) {
      try (BlockTable table = new BlockTable(connection)) {
        Map<String, Counter> counters = table.counters();
        Map<Long, Long> unapplied = HookSql.largestChosen(connection);
        for (Block block : table.all().values()) {
          Counter counter = counters.get(block.table());
          if (counter != null && counter.first() <= BlockRule.LAST) {
            long largest =
                Math.max(
                    table.largestKey(block.table()), unapplied.getOrDefault(block.number(), 0L));
            table.setCounter(block.table(), block.past(largest, counter.largest()).used());
          }
        }
      }
      BlockSql.drop(connection);
      Statements.execute(connection, "DROP TABLE main." + BlockTable.NAME);
    }
    AddedAutoincrement.set(connection, Set.of());
  }

  /**
   * Puts each table into a block.
   *
   * @param before the schema before the triggers were installed
   */
  void place(Connection connection, DatabaseSchema before, DatabaseSchema schema, Cause cause)
      throws SQLException {
    Set<String> tables = tables(connection, schema);
    if (tables.isEmpty()) {
      return;
    }
    try (BlockTable blocks = new BlockTable(connection)) {
      BlockPlacement placement =
          new BlockPlacement(
              connection,
              blocks,
              layout(connection).orElseThrow(),
              Objects.requireNonNull(state).get().position() >= 0);
      for (String name : new TreeSet<>(tables)) {
        boolean created = before.table(name).orElseThrow().id() == 0;
        placement.place(schema.table(name).orElseThrow(), created ? cause : Cause.FIRST_START);
      }
      placement.removeOthers();
    }
  }
}
