package dev.marmot.sqlite.file.bookkeeping;

/**
 * Rules of schema changes that the simulation leaves out one by one, to show that it would notice
 * (docs/internals/decisions.md#rules-have-switches). A node keeps all.
 */
public enum SchemaRule {

  /** Rows that differ from what the pin shows are sent. */
  DIFFERING_ROWS_ARE_SENT,
  /** The rows that a new table got before it had hooks are sent. */
  NEW_ROWS_ARE_SENT,
  /** Without a pin, all rows of a changed table are sent. */
  UNCERTAIN_ROWS_ARE_SENT,
  /** Without a pin, other nodes are asked which rows a rebuild has left out. */
  UNCERTAIN_TABLES_ARE_COMPARED,
  /** What was pending of a rebuilt table still is. */
  LOG_FOLLOWS_THE_TABLE,
  /** Own changes that are not ordered yet stay on top of those of others. */
  PENDING_STAYS_ON_TOP,
  /** Rows that go with a table, and that its dropper had not seen, go to the conflict log. */
  UNSEEN_ROWS_ARE_KEPT,

  /** Of two that changed a table differently, the later one sends all its rows. */
  LATER_AUTHOR_SENDS_ALL,
  /** A migration in several transactions is adopted when it is over. */
  QUIET_TIME,
  /** No row is applied until then. */
  APPLIER_WAITS,
  /** The pin moves past the rows of others, so that they are not taken for a migration's. */
  PIN_IS_RENEWED,
  /** A table that still has its hooks is compared if its columns may be others. */
  ALTERED_TABLES_ARE_COMPARED,
  /** A schema change and the rows of its change set are one transaction. */
  SCHEMA_COMES_WITH_ROWS,
  /** Images find their table and columns by identities, not by names. */
  IDENTITIES_DECIDE,
  /** An image whose table or column is gone, if only here so far, goes to the conflict log. */
  DROPPED_IMAGES_ARE_KEPT,

  /** Pending rows take what a migration wrote into its new columns. */
  BACKFILLS_SURVIVE,
  /** A row that the author had seen and that the new schema refuses waits for the author's rows. */
  SEEN_ROWS_WAIT,

  /** A row that is only resent loses against a write that it has not seen. */
  RESENT_ROWS_LOSE,
  /** Rows written concurrently go over to a table that got another primary key. */
  ROWS_FOLLOW_THE_KEY,
  /** Rows that arrive after a tool has copied their table are not taken for left out. */
  LATE_ROWS_STAY,
  /** Constraints that a large migration adds are sent after its rows. */
  CONSTRAINTS_COME_LAST,
  /** Triggers that the application dropped and created again vouch for nothing. */
  RECREATED_TRIGGERS_ARE_NOTICED
}
