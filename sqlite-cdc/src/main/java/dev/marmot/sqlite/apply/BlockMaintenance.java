package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.hooks.KeyBlocks;
import dev.marmot.sqlite.keys.Block;
import dev.marmot.sqlite.keys.BlockRule;
import dev.marmot.sqlite.keys.BlockTable;
import dev.marmot.sqlite.keys.KeyPolicy;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.table.TableSet;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each table in a key block of this node when rows of other nodes arrive, or the application
 * writes {@code sqlite_sequence}. The application's inserts need none of this. Confined to the
 * applier thread.
 */
public final class BlockMaintenance {
  private final Connection connection;
  private final SchemaTracker<TableWriter> tracker;
  private final KeyBlocks blocks;
  private final LoggedAgain again;
  private final Supplier<ReplicaState> state;

  /** Largest key of each table that this transaction has seen used. */
  private final Map<String, Long> used = new HashMap<>();

  /** Tables of which it has seen rows of other nodes. */
  private final Set<String> shared = new HashSet<>();

  /** Counters that were found in their blocks. */
  private final Map<String, Long> checked = new HashMap<>();

  /** Tables whose counters were not. */
  private final Set<String> strayed = new HashSet<>();

  private @Nullable TableSet<TableWriter> tables;
  private List<TableSchema> numbered = List.of();
  private @Nullable BlockTable table;
  private Optional<BlockRule> installed;
  private boolean damaged;
  private boolean switches;

  BlockMaintenance(
      Connection connection,
      SchemaTracker<TableWriter> tracker,
      KeyBlocks blocks,
      LoggedAgain again,
      Supplier<ReplicaState> state)
      throws SQLException {
    this.connection = connection;
    this.tracker = tracker;
    this.blocks = blocks;
    this.again = again;
    this.state = state;
    var unused = blocks.areForAll(connection);
    this.installed = blocks.rule(state.get());
  }

  /** Call at the beginning of each transaction. */
  void begin() throws SQLException {
    used.clear();
    shared.clear();
    switches = false;
    if (tables != tracker.tables()) {
      tables = tracker.tables();
      numbered =
          tables.schema().tables().values().stream()
              .filter(it -> it.numbering() == TableSchema.Numbering.BLOCKS && blocks.cover(it))
              .toList();
      checked.clear();
      if (table != null) {
        table.close();
      }
      table = numbered.isEmpty() ? null : new BlockTable(connection);
    }
  }

  /**
   * The first row from the blocks of another node switches a cluster that had blocks for declared
   * AUTOINCREMENT only.
   */
  void ordered(RowImage image, boolean own) {
    boolean inserted = image.ownership() != RowImage.KeyOwnership.NONE;
    switches |= inserted;
    if (table != null
        && (inserted || !own)
        && image.key().size() == 1
        && image.key().get(0) instanceof SqliteValue.Int key) {
      used(image.table(), key.value());
      if (!own) {
        shared.add(image.table());
      }
    }
  }

  void used(String name, long key) {
    used.merge(name, key, Math::max);
  }

  /** The transaction installs a snapshot, which this connection reads. */
  public void install(Connection snapshot) throws SQLException {
    switches |= KeyPolicy.isForAll(snapshot);
    numbered.forEach(it -> used(it.name(), 0));
    shared.addAll(used.keySet());
    if (BlockTable.exists(snapshot)) {
      try (BlockTable theirs = new BlockTable(snapshot)) {
        Map<String, Long> counters = theirs.counters();
        for (Block block : theirs.all().values()) {
          long counter = counters.getOrDefault(block.table(), 0L);
          used(block.table(), counter < block.first() ? block.used() : counter);
        }
      }
    }
  }

  /** Whether the tables need other triggers or blocks. */
  public boolean isStale() {
    return damaged || !installed.equals(blocks.rule(state.get()));
  }

  /** They have got them. */
  public void renewed() {
    damaged = false;
    installed = blocks.rule(state.get());
    checked.clear();
  }

  /** Whether the application has moved a counter out of its block. Takes no lock. */
  boolean isDue() throws SQLException {
    if (table == null || tables != tracker.tables() || !tracker.current()) {
      return false;
    }
    Map<String, Long> counters = table.counters();
    for (TableSchema one : numbered) {
      Long counter = counters.getOrDefault(one.name(), 0L);
      if (!counter.equals(checked.put(one.name(), counter))) {
        Optional<Block> block = table.of(one.id());
        damaged |= block.isEmpty() || counter == Long.MAX_VALUE;
        // The two reads are no transaction, so the application may have gone on to the next block
        // between them.
        if (block.filter(it -> !it.follows(counter) && counter < BlockRule.LAST).isPresent()
            && counter.equals(table.counters().getOrDefault(one.name(), 0L))) {
          strayed.add(one.name());
        }
      }
    }
    return !strayed.isEmpty();
  }

  /** Call before each commit. */
  void reserve() throws SQLException {
    if (switches && !blocks.areForAll(connection)) {
      KeyPolicy.setForAll(connection);
      var unused = blocks.areForAll(connection);
    }
    BlockTable all = table;
    if (all != null && !(used.isEmpty() && strayed.isEmpty())) {
      Map<String, Long> counters = all.counters();
      for (TableSchema one : numbered) {
        if (used.containsKey(one.name()) || strayed.contains(one.name())) {
          reserve(all, one, counters.getOrDefault(one.name(), 0L));
        }
      }
    }
    strayed.forEach(checked::remove); // the transaction may still fail
    strayed.clear();
  }

  private void reserve(BlockTable all, TableSchema one, long counter) throws SQLException {
    Block block = all.of(one.id()).orElse(null);
    if (block == null) {
      damaged = true;
      return;
    }
    long largest = Math.max(all.largestKey(one.name()), used.getOrDefault(one.name(), 0L));
    Block next = block.past(counter == block.first() - 1 ? largest : Math.max(largest, counter));
    if (counter < block.first() - 1) { // the application starts the table anew
      next = Block.above(one.id(), one.name(), block.rule(), 0, Math.max(largest, counter));
    } else if (next.hasSeeds() && shared.contains(one.name())) {
      next = Block.above(one.id(), one.name(), block.rule(), Block.SEEDS, next.used());
    }
    if (counter > largest
        && counter
            >= block.last()) { // a start value: every node goes on above a key that was deleted
      again.resend(one, List.of(new SqliteValue.Int(counter)));
    }
    all.enter(next, counter);
  }
}
