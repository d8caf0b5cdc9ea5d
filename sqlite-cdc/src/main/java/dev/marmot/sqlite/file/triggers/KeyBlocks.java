package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.AddedAutoincrement;
import dev.marmot.sqlite.file.keys.Block;
import dev.marmot.sqlite.file.keys.BlockRule;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.file.keys.BlockTable.Counter;
import dev.marmot.sqlite.file.keys.KeyLayout;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.KeyChecks;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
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
  private volatile long spreadUntilNanos = System.nanoTime();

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

  /** Empty if no table is to have blocks under these settings and in this state. */
  public Optional<KeyLayout> layout(Optional<ClusterSettings> under, ReplicaState now) {
    return owner
        .flatMap(it -> KeyLayout.of(it, under, now))
        .map(it -> System.nanoTime() - spreadUntilNanos < 0 ? it.spread() : it);
  }

  /** The layout is {@linkplain KeyLayout#spread spread} for so long from now on. */
  public void spread(Duration time) {
    spreadUntilNanos = System.nanoTime() + time.toNanos();
  }

  /** The layout as of the last commit. */
  public Optional<KeyLayout> wanted() {
    return state == null ? Optional.empty() : layout(settings.get(), state.get());
  }

  /**
   * Whether the file needs the table of blocks. Without it, no row with an INTEGER PRIMARY KEY is
   * renumbered, so it is there even if the operator has left all tables out.
   */
  private boolean needsTable(DatabaseSchema schema) {
    return wanted().isPresent()
        && schema.tables().values().stream().anyMatch(it -> it.keyKind() == KeyKind.ROWID_ALIAS);
  }

  /**
   * The tables that are to have blocks: SQLite chooses their keys, and the operator has not left
   * them out. A key that references another row is copied from it. After the largest possible key,
   * SQLite chooses at random in a plain table and fails with AUTOINCREMENT.
   */
  public Set<String> tables(Connection connection, DatabaseSchema schema) throws SQLException {
    Set<String> tables = new HashSet<>();
    Optional<KeyLayout> layout = wanted();
    if (layout.isEmpty()) {
      return tables;
    }
    Set<String> bounded = KeyChecks.withoutGaps(connection, schema.tables());
    for (TableSchema table : schema.tables().values()) {
      if (table.keyKind() == KeyKind.ROWID_ALIAS
          && !layout.get().except().match(table.name())
          && table.references().stream()
              .noneMatch(it -> it.column().equals(table.key().get(0).name()))
          && !bounded.contains(table.name())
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
    if (!needsTable(schema)) {
      return !BlockTable.exists(connection);
    }
    if (!BlockSql.isComplete(connection)) {
      return false;
    }
    Optional<KeyLayout> layout = wanted();
    try (BlockTable table = new BlockTable(connection)) {
      Collection<Block> blocks = table.all().values();
      return blocks.size() == tables.size()
          && blocks.stream()
              .allMatch(
                  block ->
                      layout.filter(it -> it.has(block)).isPresent()
                          && tables.contains(block.table())
                          && schema.table(block.table()).orElseThrow().id() == block.number());
    }
  }

  /** Changes the texts, before the triggers are chosen. */
  void declare(Connection connection, DatabaseSchema schema) throws SQLException {
    if (state == null) {
      if (BlockTable.exists(connection)) {
        BlockSql.create(connection); // a stored snapshot may have the views of an earlier release
      }
    } else if (needsTable(schema)) {
      BlockSql.create(connection);
      AddedAutoincrement.set(connection, tables(connection, schema));
    } else {
      remove(connection);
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
    if (!needsTable(schema)) {
      return;
    }
    Set<String> tables = tables(connection, schema);
    try (BlockTable blocks = new BlockTable(connection)) {
      BlockPlacement placement =
          new BlockPlacement(
              connection,
              blocks,
              wanted().orElseThrow(),
              Objects.requireNonNull(state).get().position() >= 0);
      for (String name : new TreeSet<>(tables)) {
        boolean created = before.table(name).orElseThrow().id() == 0;
        placement.place(schema.table(name).orElseThrow(), created ? cause : Cause.FIRST_START);
      }
      placement.removeOthers();
    }
  }
}
