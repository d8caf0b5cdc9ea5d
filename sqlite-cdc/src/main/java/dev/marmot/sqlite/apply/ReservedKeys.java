package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.db.ApplicationTransactions;
import dev.marmot.sqlite.db.SqliteError;
import dev.marmot.sqlite.db.SqliteReplicationException;
import dev.marmot.sqlite.keys.KeyOwner;
import dev.marmot.sqlite.keys.KeyPolicy;
import dev.marmot.sqlite.keys.KeyReservation;
import dev.marmot.sqlite.keys.SequenceTable;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.table.TableSet;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The keys that SQLite chooses in the tables that there are now, where they are dealt out to the
 * nodes. Confined to the applier thread.
 */
public final class ReservedKeys {
  private final Connection connection;
  private final SchemaTracker<TableWriter> tracker;
  private final BlockMaintenance blocks;

  /** Empty once all tables have key blocks. */
  private Optional<KeyOwner> owner;

  /** Largest deleted key of each table in this transaction. */
  private final Map<String, Long> deleted = new HashMap<>();

  private List<String> counted = List.of();
  private @Nullable KeyReservation keys;

  private @Nullable TableSet<TableWriter> tables;

  ReservedKeys(
      Connection connection,
      SchemaTracker<TableWriter> tracker,
      StoreOptions options,
      ReplicaState state,
      BlockMaintenance blocks)
      throws SQLException {
    this.blocks = blocks;
    this.connection = connection;
    this.tracker = tracker;
    this.owner = KeyPolicy.isForAll(connection) ? Optional.empty() : options.keysOf();

    follow(state.writers());
    observe();
    if (keys != null) {
      keys.members(state.minEpoch().keySet());
    }
  }

  public BlockMaintenance blocks() {
    return blocks;
  }

  /** Starts or stops reserving. */
  private void follow(WriterTerm term) throws SQLException {
    boolean reserves = owner.filter(it -> it.reservesIn(term)).isPresent();
    if (reserves && keys == null) {
      keys = new KeyReservation(connection, owner.orElseThrow());
      keys.tables(counted);
    } else if (!reserves && keys != null) {
      keys.close();
      keys = null;
    }
  }

  /** The single writer has used this key, so a later primary must not choose it again. */
  void deleted(RowImage tombstone) {
    if (counted.contains(tombstone.table())) {
      tombstone.rowid().ifPresent(key -> deleted.merge(tombstone.table(), key, Math::max));
    }
  }

  /** Looks which keys the application has used. */
  void observe() throws SQLException {
    deleted.clear();
    blocks.begin();
    if (tables != tracker.tables()) {
      tables = tracker.tables();
      counted = Autoincrement.tables(connection, tracker.tables().schema());
      if (owner.isPresent() && KeyPolicy.isForAll(connection)) {
        owner = Optional.empty();
        follow(WriterTerm.NONE);
      }
    }
    if (keys != null) {
      keys.tables(counted);
      keys.observe();
    }
  }

  /** The next keys that are reserved are as many as can be. */
  public void widen() {
    if (keys != null) {
      keys.widen();
    }
  }

  /** Whether the application is about to choose keys that belong to other nodes. */
  public boolean areDue() {
    try {
      return (keys != null && keys.due()) || blocks.isDue();
    } catch (SQLException e) {
      if (SqliteError.isStatementFault(e)) {
        return false; // the application has just dropped a table, and the next capture looks at
        // that
      }
      throw SqliteReplicationException.cannot("read the sequences of keys", e);
    }
  }

  /**
   * Whether keys that are due can wait for the end of a transaction that the application has open.
   */
  public boolean areDeferred() {
    try {
      return (keys == null || !keys.scarce())
          && ApplicationTransactions.of(connection).anyReading();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the sequences of keys", e);
    }
  }

  /**
   * Lets SQLite choose keys of this node next, whatever was written; with a single writer, the keys
   * that it would choose in a plain file.
   *
   * @param members all origins that the order log knows
   */
  void reserve(Set<Integer> members, WriterTerm before, WriterTerm term) throws SQLException {
    follow(term);
    if (term.hasOneWriter() && !before.hasOneWriter()) {
      SequenceTable.release(connection);
    }
    for (Map.Entry<String, Long> table : deleted.entrySet()) {
      SequenceTable.raise(connection, table.getKey(), table.getValue());
    }
    if (keys != null) {
      keys.members(members);
      keys.reserve();
    }
    blocks.reserve();
  }
}
