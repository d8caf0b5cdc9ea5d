package dev.marmot.sqlite.apply;

import dev.marmot.proto.v1.KeyState;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.db.ApplicationTransactions;
import dev.marmot.sqlite.db.SqliteError;
import dev.marmot.sqlite.db.SqliteReplicationException;
import dev.marmot.sqlite.keys.KeyOwner;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The {@link KeyAllocator}s of one file. Confined to the applier thread. */
public final class ReservedKeys {
  private final Connection connection;
  private final PlainKeys plain;
  private final BlockMaintenance blocks;
  private final List<KeyAllocator> allocators = new ArrayList<>();

  ReservedKeys(
      Connection connection,
      SchemaTracker<TableWriter> tracker,
      Optional<KeyOwner> owner,
      ReplicaState state,
      LoggedAgain again,
      BlockMaintenance blocks)
      throws SQLException {
    this.connection = connection;
    this.blocks = blocks;
    CountedTables counted = new CountedTables(connection, tracker);
    this.plain = new PlainKeys(connection, counted, again);
    allocators.add(plain);
    if (owner.isPresent() && !blocks.tables().areForAll(connection)) {
      allocators.add(new RunKeys(connection, owner.get(), counted, blocks.tables(), state));
    }
    allocators.add(blocks);
    begin();
  }

  /** Whether the tables need other triggers or blocks. */
  public boolean areStale() {
    return blocks.isStale();
  }

  /** They have got them. */
  public void renewed() {
    blocks.renewed();
  }

  void begin() throws SQLException {
    for (KeyAllocator allocator : allocators) {
      allocator.begin();
    }
  }

  void ordered(RowImage image, boolean own) {
    for (int i = 0; i < allocators.size(); i++) {
      allocators.get(i).ordered(image, own);
    }
  }

  void take(KeyState keys, boolean own) {
    plain.take(keys, own);
  }

  /** In a copy, this key was used although no row is written. */
  public void deleted(String table, long key) {
    plain.deleted(table, key);
  }

  /** The transaction installs a snapshot, which this connection reads. */
  public void install(Connection snapshot) throws SQLException {
    for (KeyAllocator allocator : allocators) {
      allocator.install(snapshot);
    }
  }

  /** The next keys that are reserved are as many as can be. */
  public void widen() {
    allocators.forEach(KeyAllocator::widen);
  }

  /** Whether the application is about to choose keys that belong to other nodes. */
  public boolean areDue() {
    try {
      for (KeyAllocator allocator : allocators) {
        if (allocator.isDue()) {
          return true;
        }
      }
      return false;
    } catch (SQLException e) {
      if (SqliteError.isStatementFault(e)) {
        return false; // the application has just dropped a table; the next capture looks at that
      }
      throw SqliteReplicationException.cannot("read the sequences of keys", e);
    }
  }

  /**
   * Whether keys that are due can wait for the end of a transaction that the application has open.
   */
  public boolean areDeferred() {
    try {
      for (KeyAllocator allocator : allocators) {
        if (allocator.isUrgent()) {
          return false;
        }
      }
      return ApplicationTransactions.of(connection).anyReading();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the sequences of keys", e);
    }
  }

  void commit(ReplicaState before, ReplicaState after) throws SQLException {
    for (KeyAllocator allocator : allocators) {
      allocator.commit(before, after);
    }
  }
}
