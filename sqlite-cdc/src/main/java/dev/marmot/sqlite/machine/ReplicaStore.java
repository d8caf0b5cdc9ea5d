package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.RolledBack;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StoredWriters;
import dev.marmot.sqlite.apply.ApplyTarget;
import dev.marmot.sqlite.apply.install.InstallTransaction;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import java.util.List;

/**
 * The application's SQLite file, with the transactions that {@link SqliteStateMachine} is made of.
 *
 * <p>{@link #begin} and the transaction belong to the applier thread; {@link #capture} and {@link
 * #sync} to the origin's thread; they use connections of their own. {@link #state} is thread-safe.
 */
public interface ReplicaStore extends ChangeSource, ApplyTarget, AutoCloseable {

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

  /** Calls back, from a thread of the store, whenever somebody else committed to the file. */
  void onCommit(Runnable wake);

  /**
   * Lets SQLite choose other keys when the application has used up those of this node, which it
   * does also while nothing can be applied. Belongs to the applier thread; cheap when it has not.
   *
   * @param writing called before a transaction begins, if there is to be one
   */
  void reserveKeys(Runnable writing);

  /** What the operator should know: tables that are not replicated, held rows. */
  List<String> warnings();

  /**
   * Copies the committed file as it is now, without what is pending: the begin of a snapshot. Takes
   * no write lock; takes as long as copying the file takes. Any thread.
   */
  StagedReplica stage();

  /**
   * The writer window of a snapshot, as {@link ApplyTarget#writers}. Belongs to the applier thread.
   */
  StoredWriters writers(Snapshot snapshot);

  /**
   * Begins to install a snapshot: finds out which rows differ, then takes the write lock and raises
   * the guard. Like {@link ApplyTarget#begin}, it belongs to the applier thread and waits for the
   * application.
   */
  InstallTransaction install(Snapshot snapshot);

  /**
   * Copies the unsent commits that a snapshot lacks to the conflict log, and makes them pending no
   * more, so that installing the snapshot removes them. Belongs to the applier thread.
   */
  RolledBack discardUnsent(Snapshot snapshot, int self);

  /** Runs a rollback while the application's writes fail. Belongs to the applier thread. */
  void withoutWrites(Runnable rollback);

  /**
   * Makes the unsent rows lose against every write that they have not seen. On the applier thread.
   */
  void weakenUnsent();

  @Override
  void close();
}
