package dev.marmot.directory;

/** The rules that a simulation can leave out (docs/internals/directory.md#rules). */
public enum DirectoryRule {
  /** A cut has an effect only in the term in which it was made. */
  CUTS_OF_THE_TERM,
  /** A cut has an effect only on the manifest from which it was made. */
  CUTS_IN_SEQUENCE,
  /** A confirmation waits for a cut that began after it. */
  CONFIRM_BY_LATER_CUT,
  /** A former primary compares its files with the manifest. */
  AUDIT_AFTER_SERVING,
  /** A new primary writes all cuts to its files before it serves. */
  RESTORE_BEFORE_SERVING,
  /** The primary keeps the entries that no standby has in its files. */
  COMPACT_BEHIND_A_STANDBY,
  /** The application is paused if no round of a cut is without a change. */
  PAUSE_TO_SETTLE,
  /** Each round reads the databases again whose commit can become visible without an event. */
  REREAD_PENDING_COMMITS,
  /** A write to a database that no journal or checkpoint accounts for has all pages compared. */
  ACCOUNT_FOR_WRITES,
  /** The pages that a journaled part of the free list names count as changed. */
  REUSED_FREE_PAGES,
  /**
   * After a restart of a write-ahead log, its frames must have all commits that the index counts.
   */
  COUNT_COMMITS,
  /** That count proves nothing if a connection may have rebuilt the index. */
  COUNT_BY_ONE_INDEX,
  /** The pages of a file after the size in its header count as changed. */
  PAGES_AFTER_THE_CONTENT,
  /** A transaction with an encrypted journal has all pages compared. */
  ENCRYPTED_JOURNALS,
  /** The first primary serves only when a majority has fetched its files. */
  SEED_BEFORE_SERVING,
  /** A cut with hashes in place of blocks is proposed only when the standbys have staged those. */
  STAGE_BEFORE_ORDERING
}
