package dev.marmot.sqlite;

/**
 * Rules of merging that the simulator leaves out to test its oracle, each with what goes wrong
 * then. Any other outcome has a script in {@code merge-rules.txt}, and no switch.
 */
public enum MergeRule {
  /** Columns of two nodes would together violate a CHECK. */
  GROUPS,
  /** Of two concurrent increments, one would be lost. */
  DELTAS,
  /** A column that a patch overwrites would be in no conflict log. */
  CONFLICT_BY_VALUE,
  /** A node that returns would overwrite newer values with its older ones. */
  NEWEST_WRITE_WINS,
  /** An expiry job on a node that lags would delete the rows that other nodes have renewed. */
  STALE_SWEEPS_YIELD,
  /** An increment in flight would be in the next patch, too. */
  DIFF_AFTER_FLIGHT,
  /**
   * A schema statement would make the pending updates of all tables that it compares travel whole.
   */
  UNALTERED_TABLES_MERGE,
  /** Children would outlive a concurrent delete of their parent. */
  ORPHANS_ARE_RESOLVED,
  /** An old row that is moved under a deleted parent would be deleted with its descendants. */
  MOVES_ARE_UNDONE,
  /** An old row would be deleted because another row has got the same UNIQUE value. */
  FIRST_CLAIM_WINS,
  /** Concurrent changes of a counter would together violate its CHECK. */
  SUMS_ARE_CHECKED,
  /** A commit just before a schema change takes the write lock would have no before-image. */
  SCAN_UNDER_LOCK,
  /** After a restart, a mirror that lagged could lose the entries up to its file's position. */
  MIRROR_IS_REPLAYED,
  /** The same when a running node skips a part of its logs. */
  MIRROR_BEFORE_SKIP
}
