package dev.marmot.sqlite;

import java.util.Set;

/**
 * A copy of a replica that is on its way to a snapshot (docs/internals/protocol.md#install, the
 * donor's part). The copy holds the rows of one position without those that were pending; the
 * ordinary apply code then goes on with it, until every row that was left out has been written by a
 * record. Confined to the thread that made it.
 */
public interface StagedReplica extends AutoCloseable {
  /**
   * The copy. Nothing is pending in it and it is nobody's own: it only applies. Its state's file is
   * the donor's.
   */
  ApplyTarget store();

  /**
   * {@link RowImage#keyHash} of each row that was left out because it was pending. The copy is
   * complete once a record has written each of them. One that is too large to be sent is not among
   * them when it is known what the order log has under its key.
   */
  long[] leftOut();

  /** Those of them whose ordered rows the copy lacks. */
  default Set<Long> unknown() {
    return Set.of();
  }

  /** Those of them that Marmot only resends: a record of any node replaces such a row for good. */
  default long[] resent() {
    return new long[0];
  }

  /** The change log of the copy ended at this row, or before it. */
  default long newestSeq() {
    return Long.MAX_VALUE;
  }

  /** Completes the copy; {@link #store} is closed. Call it when the copy is complete, once. */
  Snapshot seal();

  /** Gives the copy up, unless sealed. */
  @Override
  void close();
}
