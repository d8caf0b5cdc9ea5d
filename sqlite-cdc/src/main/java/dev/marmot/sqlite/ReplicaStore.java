package dev.marmot.sqlite;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The application's SQLite file, as the replication protocol sees it. The other of the two
 * interfaces against which the protocol is written; the simulation also runs it in memory.
 *
 * <p>{@link #begin} and the transaction belong to the applier thread; {@link #capture} and {@link
 * #sync} to the origin's thread; they use connections of their own. {@link #state} is thread-safe.
 */
public interface ReplicaStore extends ChangeSource, AutoCloseable {
  /** The committed bookkeeping, as of the last commit of this process. */
  ReplicaState state();

  /** The writer window's entries in (windowStart, position], oldest first. Read at start. */
  List<WriterEntry> writers();

  /**
   * Begins the apply transaction: takes the write lock, raises the guard, empties the notes, reads
   * the change log's tail. Waits for the application's own write transaction as long as it takes.
   */
  ApplyTransaction begin();

  /**
   * The same for change sets of this node that change no row: the change log's tail is only read if
   * somebody asks for what is pending.
   */
  default ApplyTransaction beginEchoes() {
    return begin();
  }

  /**
   * Does schema changes to the file; those that it has already do nothing. Belongs to the applier
   * thread; waits while the application is changing the schema.
   *
   * @param rows calls {@link #begin} once and commits: applications see that and the new schema at
   *     one instant, or neither
   */
  default void follow(OrderedSchema changes, Optional<Runnable> rows) {
    throw new UnsupportedOperationException(
        "cannot change the schema: schema changes do not replicate here; set replicate-schema");
  }

  /**
   * Copies the committed file as it is now, without what is pending: the begin of a snapshot. Takes
   * no write lock; takes as long as copying the file takes. Any thread.
   */
  StagedReplica stage();

  /**
   * The same for this node's own use: rows that are too large to be sent stay, and stay pending in
   * the copy. It is no other node's state at any position.
   */
  default StagedReplica stageWithLargeRows() {
    return stage();
  }

  /** The writer window of a snapshot, as {@link #writers}. Belongs to the applier thread. */
  List<WriterEntry> writers(Snapshot snapshot);

  /**
   * Begins to install a snapshot: finds out which rows differ, then takes the write lock and raises
   * the guard. Like {@link #begin}, it belongs to the applier thread and waits for the application.
   */
  InstallTransaction install(Snapshot snapshot);

  /**
   * The number that was drawn for a row of the change log when it was written; 0 when the row is
   * not there. Thread-safe.
   */
  int mark(long seq);

  /** Rows of the change log behind this one, which is the newest that is applied here. */
  long pendingChanges(long applied);

  /** The same behind what the file says is applied. */
  default long pendingChanges() {
    return pendingChanges(state().newestOwnSeq());
  }

  /**
   * Whether rows that are pending stand in their tables, as they do in the application's file. A
   * staged copy gets them with the change sets that bring them.
   */
  default boolean hasPendingRows() {
    return true;
  }

  /** A look at the file without a transaction. */
  Outlook outlook();

  /** Calls back, from a thread of the store, whenever somebody else committed to the file. */
  void onCommit(Runnable wake);

  /**
   * Which schema the file has now, as a number that changes with it; empty when no rows are held,
   * so that nobody needs it. Belongs to the applier thread; cheap.
   */
  OptionalLong heldSchema();

  /**
   * How many rows of this file are too large to be sent. Their keys stay pending, and what the
   * order log put under them is not here: nobody can be given it. Thread-safe; cheap.
   */
  default int heldBackRows() {
    return 0;
  }

  /** {@link RowImage#keyHash} of each of those rows. Thread-safe. */
  default Set<Long> heldBackKeys() {
    return Set.of();
  }

  /**
   * Has the next change sets say of some of those rows that they are gone, and keeps them here: so
   * the order log says what is under their keys, and everybody can be given it. Thread-safe.
   */
  default void withdraw(Set<Long> keyHashes) {
    throw new UnsupportedOperationException("cannot withdraw rows: this store holds none back");
  }

  /**
   * Lets SQLite choose other keys when the application has used up those of this node, which it
   * does also while nothing can be applied. Belongs to the applier thread; cheap when it has not.
   *
   * @param writing called before a transaction begins, if there is to be one
   */
  default void reserveKeys(Runnable writing) {}

  /** Has the next {@link #reserveKeys} take as many as it can, since this node is about to stop. */
  default void widenKeys() {}

  /** What the operator should know: tables that are not replicated, held rows. */
  List<String> warnings();

  @Override
  void close();

  /**
   * The keys that one accepted record wrote.
   *
   * @param slot place of the record among the records at its position, from 0
   * @param keyHashes {@link RowImage#keyHash} of each row; handed over, not copied, never changed
   */
  record WriterEntry(long position, int slot, int origin, long file, long[] keyHashes) {}
}
