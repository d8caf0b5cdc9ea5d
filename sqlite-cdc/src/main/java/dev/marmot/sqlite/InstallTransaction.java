package dev.marmot.sqlite;

import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/**
 * Takes a snapshot into the live file, in one transaction (docs/internals/protocol.md#install, the
 * receiver's part). Confined to the applier thread. The methods are primitives; what is kept,
 * skipped and logged is the protocol's decision.
 */
public interface InstallTransaction extends AutoCloseable {
  /** Deletes change log rows up to this one, so that their keys are no longer pending. */
  void trimChangeLog(long maxSeq);

  /** What the order log has done under a key between this file's position and the snapshot's. */
  enum Since {
    UNWRITTEN,
    /** Only updates of a row that was there before. */
    UPDATED,
    /** The row may have been created, replaced or deleted. */
    UNKNOWN
  }

  /**
   * In tables that await their comparison, makes the keys pending whose differences from the
   * snapshot only this file's application can have caused. Call it first.
   *
   * @param position of this file
   */
  default void keepUnseenWrites(long position, LongFunction<Since> byKeyHash) {}

  /** Visits the keys of the change log that are still pending. The visitor may settle its key. */
  void forEachPending(Consumer<PendingKey> visitor);

  /** All of them, in memory. */
  default List<PendingKey> pending() {
    List<PendingKey> keys = new ArrayList<>();
    forEachPending(keys::add);
    return keys;
  }

  /** An empty list that lasts as long as this installation. Only where {@link #rows} is present. */
  default RowList newList() {
    throw new UnsupportedOperationException("this store does not merge");
  }

  /** The rows of a node's file that moved in the snapshot behind a position. */
  List<RowMove> movesSince(int origin, long file, long position);

  /** The evictions after a position, of the rows that this file may show under their old keys. */
  default List<RowMove> evictionsSince(int self, long position) {
    return List.of();
  }

  /**
   * Rows of this node have moved: what is pending of them, and of rows that reference them, is so
   * under the new keys.
   *
   * @param covered change log rows behind this one say something newer of the rows
   */
  void follow(List<RowMove> moves, long covered);

  /** False only if the snapshot's writer history shows no write of another file in the range. */
  default boolean mayBeUnseen(PendingKey key, ForgottenRange range) {
    return true;
  }

  /** Settles a key that is pending only because Marmot resends its row; returns whether it was. */
  default boolean cancelResend(PendingKey key) {
    return false;
  }

  /** Remembers what the snapshot has under a pending key: a row, or none. */
  void hide(PendingKey key);

  /** Marks that a foreign image was kept away from this pending key. */
  void skip(PendingKey key);

  /**
   * Every row that is not pending becomes what the snapshot has, no more, no less. Rows of the
   * snapshot that collide with a pending row on a secondary UNIQUE index are deferred. Keys that
   * are not pending are not skipped any more, and hide nothing. Held rows become the snapshot's. A
   * row of the snapshot that this node cannot store is held.
   */
  void replaceRows();

  /** The snapshot's conflict log entries that are not here yet are added. */
  void uniteConflicts();

  void last(int origin, LastApplied last);

  void minEpoch(int origin, long epoch);

  /** Takes the snapshot's term, and with a single writer its AUTOINCREMENT sequences. */
  default void writerTerm(WriterTerm term) {
    throw new UnsupportedOperationException("cannot take a term: this store keeps none");
  }

  /** The writer window becomes the snapshot's. */
  void replaceWriters();

  /** What is remembered of rows that moved becomes the snapshot's. */
  void replaceMoves();

  /** The same transaction, for single rows. Empty for a store that cannot merge. */
  default Optional<ApplyTransaction> rows() {
    return Optional.empty();
  }

  /** The local row of a pending key, or a tombstone. Only where there are {@link #rows}. */
  default RowImage local(PendingKey key) {
    throw new UnsupportedOperationException("cannot read a pending row: this store does not merge");
  }

  /**
   * The snapshot's row or tombstone under a key, in this file's columns; empty if the snapshot's
   * table does not fit. Only where there are {@link #rows}.
   */
  default Optional<RowImage> ordered(RowImage key) {
    throw new UnsupportedOperationException("this store does not merge");
  }

  /** The keys of the snapshot's rows that have a UNIQUE value of this one. The same. */
  default List<RowImage> colliders(RowImage row) {
    throw new UnsupportedOperationException("this store does not merge");
  }

  /** The events in the snapshot's history that concern a key, oldest first. The same. */
  default List<DecisionLog.Event> events(long keyHash) {
    throw new UnsupportedOperationException("this store does not merge");
  }

  /** {@link #replaceRows} leaves this key alone, although it is not pending. The same. */
  default void keep(RowImage key) {
    throw new UnsupportedOperationException("this store does not merge");
  }

  void position(long term, long index);

  /** Commits. The transaction is over. */
  void commit();

  /** Rolls back unless committed. */
  @Override
  void close();

  /**
   * A pending key.
   *
   * @param keyHash {@link RowImage#keyHash} of the row
   * @param hidden what the order log had put under the key is remembered
   */
  record PendingKey(RowKey key, long keyHash, boolean hidden) {}
}
