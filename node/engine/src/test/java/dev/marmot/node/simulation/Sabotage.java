package dev.marmot.node.simulation;

/**
 * Rules whose place is not in the replication package: the simulation breaks them in what it puts
 * in the place of the state machine, of Raft and of the disk.
 */
enum Sabotage {
  /** After a power loss the bookkeeping is newer than the rows. */
  POSITION_OUTSIDE_TRANSACTION,
  /** A chunk that is proposed again carries the rows of now. */
  NEW_BYTES_AT_RETRY,
  /** Rows that are pending at the donor travel with a snapshot. */
  DONOR_SENDS_PENDING,
  /** The highest change log number is forgotten with its row, and used again. */
  SEQ_REUSED,
  /** A raft log acknowledges entries that it has not synced. */
  ACKNOWLEDGED_BEFORE_SYNC,
  /** What a power loss broke off is cut off together with an entry that was synced. */
  SYNCED_ENTRIES_ARE_CUT,
  /** Who lost a raft log votes and counts at once, as if nothing were gone. */
  VOTES_WITH_AMNESIA,
  /** A new member counts for a majority before the change is in the log. */
  NEWCOMERS_COUNT_AT_ONCE,
  /** A node is removed although nobody else has all rows. */
  DONORS_ARE_REMOVED,
  /** Who voted by an entry that is truncated does so further on. */
  TRUNCATED_MEMBERS_STAY,
  /** A node takes itself for removed when its own copy of the order log lacks it. */
  REMOVED_BY_OWN_COPY,
  /** Who takes the place of a former self opens the next epoch behind the newest known one. */
  SUCCESSORS_COUNT_ON,
  /** Nobody looks whether a raft directory is an older copy of itself. */
  OLDER_DIRECTORIES_START,
  /** Nobody looks whether a file is an older copy of itself. */
  OLDER_COPIES_GO_ON,
  /** Without a previous entry a leader's commit index counts for entry 0, as in Ratis 3.3.0. */
  COMMITS_WITHOUT_PREVIOUS
}
