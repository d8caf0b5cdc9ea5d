package dev.marmot.sqlite;

import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * What the applier sees of the file between two transactions, without taking a lock. Belongs to the
 * applier thread; cheap.
 */
public interface Outlook {
  /** A number that changes when somebody commits other than by {@link ReplicaStore#begin}. */
  long otherCommits();

  /** Whether images may have been kept away from pending rows: parked, hidden or skipped. */
  boolean keepsAside();

  /** Empty unless a mirror decides. */
  default Optional<MergePhase> mirrorPhase() {
    return Optional.empty();
  }

  /** Whether rows of this origin may have moved that it does not know of yet. */
  boolean remembersMoves(int origin);

  /**
   * Whether rows of a table can collide on a secondary UNIQUE index, by the schema of the last
   * transaction.
   */
  boolean hasUniqueIndexes(String table);

  /** Transactions that other programs have open on the file. */
  enum OpenTransactions {
    NONE,
    SOME,
    /** This platform cannot tell quickly, or the application runs in this process. */
    UNKNOWN
  }

  /** Takes microseconds; may also be asked with the write lock held. */
  default OpenTransactions openTransactions() {
    return OpenTransactions.UNKNOWN;
  }

  /**
   * Until {@link #endTurn}, the check runs just before each commit and may throw {@link
   * WriteYieldedException}.
   */
  default void checkBeforeCommit(Runnable check) {}

  /** Whether a commit now could fail a transaction of the application. May take 10 ms. */
  default boolean applicationReads() {
    return false;
  }

  /**
   * Waits until the application is between transactions, for a minute at most. Until {@link
   * #endTurn}, a commit throws {@link WriteYieldedException} if it has begun another one.
   *
   * @param migrating whether the application may be running a migration
   * @param urgent whether to stop waiting and write regardless
   */
  default void awaitTurn(boolean migrating, BooleanSupplier urgent) {}

  /**
   * The writes after {@link #awaitTurn} are over.
   *
   * @param yielded they will be repeated, and the time that was waited counts on
   */
  default void endTurn(boolean yielded) {}

  /** Frees the pages that earlier transactions have left in the cache. */
  default void releaseMemory() {}
}
