package dev.marmot.sqlite;

import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.LongPredicate;

/**
 * The primitives of merging in one apply transaction (docs/internals/merging.md). All rows are
 * those of that transaction, and all images come back in this node's columns. Confined to the
 * applier thread.
 */
public interface MergeTarget {
  boolean keeps(MergeRule rule);

  /**
   * Whether several nodes write at this position, so that a mirror decides and the file follows it.
   */
  boolean usesMirror();

  MergePhase phase();

  void changePhase(MergePhase next);

  /** Whether the file is a copy: nothing is sent from it. */
  boolean isCopy();

  /** Replaces the cluster's policy, unless the text is of an outdated version. */
  void changePolicy(String text);

  /** Empty if the row's table does not replicate here. */
  Optional<ColumnGroups> groups(ReplicaRow row);

  /** Whether the row's table may have had writes whose keys are not in the change log. */
  boolean mayHaveUnseenWrites(ReplicaRow row);

  /** Whether the image is known to violate a CHECK, NOT NULL or STRICT type of its table. */
  boolean violatesCheck(ReplicaRow row);

  boolean hasGeneratedColumns(ReplicaRow row);

  /**
   * Whether two inserts with one UNIQUE value stand for one row, which gets the children of both.
   */
  boolean areDuplicates(RowImage later, RowImage earlier);

  /** Whether they differ only in their keys and in when they were written, and may count as one. */
  boolean areEqual(RowImage later, RowImage earlier);

  /** Whether the last writer's whole row stays, also against a delete. */
  boolean overwrites(String table);

  /** Whether an update keeps its row against a concurrent delete. */
  boolean keepsUpdatedRows(String table);

  /** When the origin has found the rows that follow; it tells which values are times of writing. */
  void capturedAt(long millis);

  /** Whether the policy adds the counters of such rows. */
  boolean upserts(String table);

  /** Whether the row's table has a declaration that an origin at this position did not know. */
  boolean isAlteredAfter(ReplicaRow row, int origin, long position);

  /** Whether this file has changed the row's table, and that is not ordered yet. */
  boolean isAlteredHere(ReplicaRow row);

  /**
   * In a mirror, the ordered rows that this transaction's schema change refuses: those that wait
   * outside their tables, and those that violate a new CHECK.
   *
   * @param unseen by key hash, whether the author may not have checked a row
   */
  List<RowImage> refusedBySchema(int origin, LongPredicate unseen);

  /** The present entry has moved the ordered row away from this key. */
  void vacated(RowImage key);

  /** Whether a schema change that is not ordered yet may have changed the table's CHECKs. */
  boolean mayCheckDifferently(ReplicaRow row);

  /** This node's change sets up to a change log row are applied now. */
  void ownApplied(long maxSeq);

  /** The ordered row or tombstone under a pending key; empty if it is not known. */
  Optional<RowImage> ordered(ReplicaRow row);

  /** The ordered values on which the local writes of a pending key are based, if they are known. */
  Optional<RowImage> seen(ReplicaRow row);

  /** The same after a snapshot that has this node's change sets up to this change log row. */
  Optional<RowImage> seenAfter(ReplicaRow row, long maxSeq);

  /**
   * Call before that snapshot changes anything.
   *
   * @param placed gives the present keys to a row that this node has captured at a position
   */
  void readOutbox(long maxSeq, BiFunction<RowImage, Long, RowImage> placed);

  /** Whether no write of another node has come under the key since it became pending. */
  boolean isUntouched(ReplicaRow row);

  /** Stores the result of {@link #seen} beside the row's shadowed image, if it has one. */
  void keepSeen(ReplicaRow row, RowImage seen);

  /** Whether the version that this node has sent of the row, up to now, is in memory. */
  boolean remembersSent(ReplicaRow row);

  /** The key that pending UPDATEs have given the row which was under this one. */
  Optional<List<SqliteValue>> newKey(ReplicaRow row);

  /** Whether the newest pending write is an UPDATE; a row that is gone has then got another key. */
  boolean wasUpdatedLast(ReplicaRow row);

  /**
   * What each version on its way makes of the ordered row, the newest first. An undo tries these
   * before that row, since its patch would take them back.
   */
  List<RowImage> inFlight(ReplicaRow row);

  /** Whether exactly one version of the row is on its way, and has the image's values. */
  boolean isInFlight(ReplicaRow row);

  /** Whether the pending writes of the key are known to delete a row and then insert one. */
  boolean reinserts(ReplicaRow row);

  /**
   * Whether the pending writes of the key may include the insert of a new row.
   *
   * @param existed whether a row is known to have been there before, which a REPLACE has updated
   */
  boolean mayInsert(ReplicaRow row, boolean existed);

  /** The same, but false where that is not known. */
  boolean inserts(ReplicaRow row, boolean existed);

  /** The pending writes of the key are lost: no later patch builds on them. */
  void forgetLocalWrites(ReplicaRow row);

  /**
   * Call before other nodes' writes are merged into a pending row. False if a whole version of it
   * is on its way, which replaces them in any case.
   */
  boolean beginRebase(ReplicaRow row);

  /** The key is pending from now on, as if the application had written it. */
  void send(ReplicaRow row);

  /** A conflicting write of the row could not be undone. The status warns of that. */
  void notUndone(Conflict conflict);

  boolean hasPendingKeys();

  /** The same without oversized rows, which no change set is going to settle. */
  boolean hasBacklog();

  /** Exact, and slow where many are pending. */
  boolean hasPendingKeys(String table);

  /** Adds to the conflict log, or replaces the image of the same entry. */
  void replaceConflict(Conflict conflict);

  /**
   * Logs a pending row, before the entry's position: there all nodes log the ordered row, which can
   * be this node's as well.
   */
  void logPending(Conflict conflict);

  Constraints constraints();

  DecisionLog decisions();

  Deferrals deferrals();
}
