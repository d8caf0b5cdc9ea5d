package dev.marmot.sqlite.hooks;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.keys.AddedAutoincrement;
import dev.marmot.sqlite.keys.Block;
import dev.marmot.sqlite.keys.BlockRule;
import dev.marmot.sqlite.keys.BlockTable;
import dev.marmot.sqlite.keys.KeyOwner;
import dev.marmot.sqlite.keys.KeyPolicy;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.sql.Connection;
import java.sql.SQLException;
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
  public static final KeyBlocks UNCHANGED = new KeyBlocks(Optional.empty(), null);

  /** A node that has not heard of another rule yet takes its keys below this margin. */
  private static final long MARGIN = 100_000;

  private final Optional<KeyOwner> owner;
  private final @Nullable Supplier<ReplicaState> state;
  private volatile boolean forAll;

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
  public KeyBlocks(Optional<KeyOwner> owner, @Nullable Supplier<ReplicaState> state) {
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

  /** Empty if no table is to have blocks in this state. */
  public Optional<BlockRule> rule(ReplicaState now) {
    return owner.filter(it -> forAll).flatMap(it -> BlockRule.of(it, now));
  }

  /**
   * Whether SQLite chooses the keys of a table, and the operator has not left it out. A key that
   * references another row is copied from it.
   */
  public boolean cover(TableSchema table) {
    return table.keyKind() == KeyKind.ROWID_ALIAS
        && owner.filter(it -> !it.except().match(table.name())).isPresent()
        && table.references().stream()
            .noneMatch(it -> it.column().equals(table.key().get(0).name()));
  }

  /** A block under another rule, if that has changed. */
  static Block under(BlockRule rule, Block block, long used) {
    long largest = Math.max(used, block.used());
    if (rule.equals(block.rule())) {
      return block.past(largest);
    }
    // With the same period the row is a copy of another node's.
    long floor =
        rule.period() == block.rule().period()
            ? block.last()
            : Math.max(largest, block.last()) + MARGIN;
    return Block.above(
        block.number(), block.table(), rule, Math.min(floor, BlockRule.LAST), largest);
  }

  private Optional<BlockRule> rule(Connection connection) throws SQLException {
    return state != null && areForAll(connection) ? rule(state.get()) : Optional.empty();
  }

  /**
   * After the largest possible key, SQLite chooses at random in a plain table and fails with
   * AUTOINCREMENT.
   */
  private Set<String> tables(Connection connection, DatabaseSchema schema) throws SQLException {
    Set<String> tables = new HashSet<>();
    if (rule(connection).isPresent()) {
      for (TableSchema table : schema.tables().values()) {
        if (cover(table)
            && Statements.number(
                    connection, "SELECT max(rowid) FROM main." + Sql.quote(table.name()))
                < Long.MAX_VALUE) {
          tables.add(table.name());
        }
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
    if (tables.isEmpty() || !BlockTable.isComplete(connection)) {
      return tables.isEmpty() && !BlockTable.exists(connection);
    }
    BlockRule rule = rule(connection).orElseThrow();
    try (BlockTable table = new BlockTable(connection)) {
      Collection<Block> blocks = table.all().values();
      return blocks.size() == tables.size()
          && blocks.stream()
              .allMatch(
                  block ->
                      block.rule().equals(rule)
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
      BlockTable.create(connection);
      AddedAutoincrement.set(connection, tables);
    }
  }

  /** Leaves every table as the application declared it, with the counter that SQLite would have. */
  static void remove(Connection connection) throws SQLException {
    if (BlockTable.exists(connection)) {
      try (BlockTable table = new BlockTable(connection)) {
        Map<String, Long> counters = table.counters();
        for (Block block : table.all().values()) {
          Long counter = counters.get(block.table());
          if (counter != null) {
            table.setCounter(block.table(), counter == block.first() - 1 ? block.used() : counter);
          }
        }
      }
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
              rule(connection).orElseThrow(),
              MARGIN,
              Objects.requireNonNull(state).get().position() >= 0);
      for (String name : new TreeSet<>(tables)) {
        boolean created = before.table(name).orElseThrow().id() == 0;
        placement.place(schema.table(name).orElseThrow(), created ? cause : Cause.FIRST_START);
      }
      placement.removeOthers();
    }
  }
}
