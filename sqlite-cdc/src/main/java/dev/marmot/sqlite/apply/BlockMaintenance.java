package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.keys.Block;
import dev.marmot.sqlite.file.keys.BlockRule;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.file.keys.BlockTable.Counter;
import dev.marmot.sqlite.file.keys.KeyLayout;
import dev.marmot.sqlite.file.table.TableSet;
import dev.marmot.sqlite.file.triggers.KeyBlocks;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps each table in a key block of this node when rows of other nodes arrive, the layout changes,
 * or the application writes {@code sqlite_sequence}. The application's inserts need none of this.
 * Confined to the applier thread.
 */
final class BlockMaintenance {
  private final Connection connection;
  private final SchemaTracker<TableWriter> tracker;
  private final KeyBlocks blocks;
  private final LoggedAgain again;
  private final SettingsState settings;

  /** Largest key of each table that this transaction has seen used. */
  private final Map<String, Long> used = new HashMap<>();

  /** The same of the rows that other nodes have inserted. */
  private final Map<String, Long> foreign = new HashMap<>();

  /** Counters that were found in their blocks. */
  private final Map<String, Counter> checked = new HashMap<>();

  /** Tables whose counters were not. */
  private final Set<String> strayed = new HashSet<>();

  private @Nullable TableSet<TableWriter> tables;
  private List<TableSchema> numbered = List.of();
  private @Nullable BlockTable table;
  private Optional<KeyLayout> installed;
  private boolean damaged;

  BlockMaintenance(
      Connection connection,
      SchemaTracker<TableWriter> tracker,
      KeyBlocks blocks,
      LoggedAgain again,
      SettingsState settings) {
    this.connection = connection;
    this.tracker = tracker;
    this.blocks = blocks;
    this.again = again;
    this.settings = settings;
    this.installed = blocks.wanted();
  }

  void begin() throws SQLException {
    used.clear();
    foreign.clear();
    if (tables != tracker.tables()) {
      Set<String> covered = blocks.tables(connection, tracker.tables().schema());
      tables = tracker.tables();
      numbered =
          tables.schema().tables().values().stream()
              .filter(it -> it.numbering() == TableSchema.Numbering.BLOCKS)
              .filter(it -> covered.contains(it.name()))
              .toList();
      checked.clear();
      if (table != null) {
        table.close();
      }
      table = numbered.isEmpty() ? null : new BlockTable(connection);
    }
  }

  void ordered(RowImage image, boolean own) {
    boolean inserted = image.ownership() != RowImage.KeyOwnership.NONE;
    if (image.key().size() != 1 || !(image.key().get(0) instanceof SqliteValue.Int key)) {
      return;
    }
    damaged |= key.value() == Long.MAX_VALUE; // a table has no blocks while a row has that key
    if (table != null && (inserted || !own) && key.value() <= BlockRule.LAST) {
      raise(used, image.table(), key.value());
      if (!own && (inserted || image.resent())) {
        raise(foreign, image.table(), key.value());
      }
    }
  }

  void written(String name) {
    used.putIfAbsent(name, 0L);
  }

  private static void raise(Map<String, Long> largest, String table, long key) {
    Long before = largest.put(table, key);
    if (before != null && before > key) {
      largest.put(table, before);
    }
  }

  void install(Connection snapshot) throws SQLException {
    numbered.forEach(it -> used.putIfAbsent(it.name(), 0L));
    if (BlockTable.exists(snapshot)) {
      try (BlockTable theirs = new BlockTable(snapshot)) {
        Map<String, Counter> counters = theirs.counters();
        for (Block block : theirs.all().values()) {
          long counter = counters.getOrDefault(block.table(), Counter.NONE).largest();
          used.merge(block.table(), block.past(0, counter).used(), Math::max);
        }
      }
    }
    used.forEach((name, key) -> foreign.merge(name, Math.max(1, key), Math::max));
  }

  boolean isStale() {
    return damaged || !installed.equals(blocks.wanted());
  }

  void renewed() {
    damaged = false;
    installed = blocks.wanted();
    tables = null;
  }

  /** Whether the application has moved a counter. */
  boolean isDue() throws SQLException {
    if (!tracker.current() || isStale()) {
      return false;
    }
    if (tables == null) {
      begin();
    }
    if (table == null || tables != tracker.tables()) {
      return false;
    }
    Map<String, Counter> counters = table.counters();
    for (TableSchema one : numbered) {
      Counter counter = counters.getOrDefault(one.name(), Counter.NONE);
      if (!counter.equals(checked.put(one.name(), counter))) {
        Optional<Block> block = table.of(one.id());
        damaged |= block.isEmpty() || counter.isExhausted();
        if (block.isPresent() && hasStrayed(table, block.get(), counter)) {
          strayed.add(one.name());
        }
      }
    }
    return !strayed.isEmpty();
  }

  private static boolean hasStrayed(BlockTable all, Block block, Counter counter)
      throws SQLException {
    return counter.isExhausted()
        || counter.first() < Math.max(counter.largest(), block.first() - 1)
        || block.isStartValue(all.largestKey(block.table()), counter.largest());
  }

  void commit(ReplicaState after) throws SQLException {

    BlockTable all = table;
    // Rows that follow a change of the layout must not lead this node on under the former one.
    Optional<KeyLayout> layout = blocks.layout(settings.next(), after);
    boolean changed = !layout.equals(installed);
    if (all != null && layout.isPresent() && (changed || !used.isEmpty() || !strayed.isEmpty())) {
      Map<String, Counter> counters = all.counters();
      for (TableSchema one : numbered) {
        if (changed || used.containsKey(one.name()) || strayed.contains(one.name())) {
          reserve(all, one, counters.getOrDefault(one.name(), Counter.NONE), layout.get());
        }
      }
    }
    strayed.forEach(checked::remove); // the transaction may still fail
    strayed.clear();
  }

  private void reserve(BlockTable all, TableSchema one, Counter counter, KeyLayout layout)
      throws SQLException {
    Block block = all.of(one.id()).orElse(null);
    if (block == null) {
      damaged = true;
      return;
    }
    long largest = Math.max(all.largestKey(one.name()), used.getOrDefault(one.name(), 0L));
    if (block.isStartValue(largest, counter.largest())) {
      // Every node goes on above a key that was deleted.
      again.resend(one, List.of(new SqliteValue.Int(counter.largest())));
      largest = counter.largest();
    }
    Block next = block.past(largest, counter.largest());
    if (counter.largest() < block.first() - 1 && counter.first() <= BlockRule.LAST) {
      // The application starts the table anew.
      next = layout.above(one.id(), one.name(), 0, Math.max(largest, counter.largest()));
    } else if (foreign.getOrDefault(one.name(), Long.MIN_VALUE) >= next.first()) {
      next = next.left();
    }
    all.enter(layout.continuing(next), counter);
  }
}
