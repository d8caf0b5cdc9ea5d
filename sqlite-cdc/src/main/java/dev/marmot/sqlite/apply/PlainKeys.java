package dev.marmot.sqlite.apply;

import dev.marmot.proto.v1.KeyState;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.file.keys.SentRowids;
import dev.marmot.sqlite.file.keys.SequenceTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;

/**
 * SQLite's own keys, with a single writer and in a copy. AUTOINCREMENT must not give the key of a
 * row that was deleted before it arrived here, and a standby takes the primary's sequences.
 * Confined to the applier thread.
 */
final class PlainKeys {
  private final Connection connection;
  private final CountedTables counted;
  private final LoggedAgain again;

  /** Largest deleted key of each table in this transaction. */
  private final Map<String, Long> deleted = new HashMap<>();

  /** The primary's sequences, as this transaction leaves them. */
  private final Map<String, Long> sequences = new HashMap<>();

  private boolean rowidsSent;

  PlainKeys(Connection connection, CountedTables counted, LoggedAgain again) {
    this.connection = connection;
    this.counted = counted;
    this.again = again;
  }

  void begin() {
    deleted.clear();
    sequences.clear();
    rowidsSent = false;
  }

  void ordered(RowImage image, boolean own) {
    if (image.tombstone() && !own) {
      image.rowid().ifPresent(key -> deleted(image.table(), key));
    }
  }

  void take(KeyState keys, boolean own) {
    rowidsSent |= keys.getRowidsSent();
    if (!own) {
      sequences.putAll(keys.getSequencesMap());
    }
  }

  void install(Connection snapshot) throws SQLException {
    SentRowids.set(connection, SentRowids.areAll(snapshot));
  }

  void deleted(String table, long key) {
    deleted.merge(table, key, Math::max);
  }

  void commit(ReplicaState before, ReplicaState after) throws SQLException {
    boolean oneWriter = after.writers().hasOneWriter();
    if (oneWriter ? rowidsSent : before.writers().hasOneWriter()) {
      SentRowids.set(connection, oneWriter);
    }
    if (oneWriter || !again.sends()) {
      skipDeleted(oneWriter);
    }
    for (Map.Entry<String, Long> table : sequences.entrySet()) {
      if (oneWriter && counted.get().contains(table.getKey())) {
        SequenceTable.set(connection, table.getKey(), table.getValue());
      }
    }
  }

  private void skipDeleted(boolean oneWriter) throws SQLException {
    for (Map.Entry<String, Long> table : deleted.entrySet()) {
      // After the largest possible key, every insert would fail.
      if (table.getValue() < Long.MAX_VALUE && counted.get().contains(table.getKey())) {
        SequenceTable.raise(connection, table.getKey(), table.getValue());
        if (!oneWriter) {
          BlockTable.raiseUsed(connection, table.getKey(), table.getValue());
        }
      }
    }
  }
}
