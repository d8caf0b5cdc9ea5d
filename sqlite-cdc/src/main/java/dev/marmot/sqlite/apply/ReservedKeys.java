package dev.marmot.sqlite.apply;

import dev.marmot.proto.v1.KeyState;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.bookkeeping.SchemaTracker;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import java.sql.Connection;
import java.sql.SQLException;

/** Steers the keys that SQLite chooses in one file. Confined to the applier thread. */
public final class ReservedKeys {
  private final Connection connection;
  private final PlainKeys plain;
  private final BlockMaintenance blocks;

  ReservedKeys(
      Connection connection,
      SchemaTracker<TableWriter> tracker,
      LoggedAgain again,
      BlockMaintenance blocks)
      throws SQLException {
    this.connection = connection;
    this.blocks = blocks;
    this.plain = new PlainKeys(connection, new CountedTables(connection, tracker), again);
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
    plain.begin();
    blocks.begin();
  }

  void ordered(RowImage image, boolean own) {
    plain.ordered(image, own);
    blocks.ordered(image, own);
  }

  /** A row may have raised the table's counter into the block of another node. */
  void written(String table) {
    blocks.written(table);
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
    plain.install(snapshot);
    blocks.install(snapshot);
  }

  /** Whether the application is about to choose keys that belong to other nodes. */
  public boolean areDue() {
    try {
      return blocks.isDue();
    } catch (SQLException e) {
      if (SqliteError.isStatementFault(e)) {
        return false; // the application has just dropped a table; the next capture looks at that
      }
      throw SqliteReplicationException.cannot("read the sequences of keys", e);
    }
  }

  /** Whether keys that are due wait for the end of a transaction that the application has open. */
  public boolean areDeferred() {
    return ApplicationTransactions.of(connection).anyReading();
  }

  void commit(ReplicaState before, ReplicaState after) throws SQLException {
    plain.commit(before, after);
    blocks.commit(after);
  }
}
