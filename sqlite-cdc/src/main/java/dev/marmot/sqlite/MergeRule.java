package dev.marmot.sqlite;

/**
 * The rules of merging (docs/internals/merging.md), each with what goes wrong without it. Only the
 * simulation leaves one out, to show that it then finds a violation.
 */
public enum MergeRule {
  /** A patch that follows its origin's own would undo another node's write before both. */
  ALWAYS_PATCH,
  /** Columns of two nodes would together violate a CHECK. */
  GROUPS,
  /** Of two concurrent increments, one would be lost. */
  DELTAS,
  /** A column that a patch overwrites would be in no conflict log. */
  CONFLICT_BY_VALUE,
  /** An update without a before-image would revive a deleted row. */
  DELETE_WINS,
  /** An update would change another row that has got the key meanwhile. */
  SAME_ROW_ONLY,
  /** The same where that row was sent whole, by a node that did not merge yet. */
  UNEDITED_REPLACES,
  /** An origin's own patch would hide another node's write from its later delete, unlogged. */
  LOOK_PAST_PATCHES,

  /** A delete would log its origin's own row as the loss of the node that this row overwrote. */
  OVERWRITTEN_IS_LOGGED_ONCE,
  /** An update in flight that loses to a delete would be logged by its origin and again by all. */
  DROPPED_IS_LOGGED_ONCE,
  /** The origin would give that entry to a later update, and the nodes' logs would differ. */
  FORGOTTEN_VERSIONS_COUNT,
  /** The outdated unique value in an after-image would displace the row that has it now. */
  ONLY_CLAIMS_DISPLACE,
  /** A displaced row would stay away although its origin has given it a free unique value. */
  CLAIM_RESTORES,
  /** An increment in flight would be in the next patch, too. */
  DIFF_AFTER_FLIGHT,
  /** A new row under the key of a deleted one would merge with updates of the old row. */
  REINSERT_IS_INSERT,
  /** A value that the local write had kept out of the file would be overwritten unlogged. */
  PATCH_SAYS_OVER,
  /** After a restart the origin could not apply its own patch. */
  ORDERED_IS_DURABLE,
  /** A row that is written without a pause would never show other nodes' writes. */
  REBASE,
  /** Several nodes would each bring back an increment that their whole rows have replaced. */
  WHOLE_IN_FLIGHT,
  /** A row that the node's own insert replaces would come back as a patch. */
  INSERT_IN_FLIGHT,
  /** Pending updates would keep a deleted row alive. */
  END_LOST_UPDATES,
  /** No other node knows these updates, so they would vanish. */
  LOG_LOST_UPDATES,
  /** The origin would apply its patch to a row that all others have displaced. */
  BEFORE_IMAGES_ARE_DISPLACED,
  /** After a restart, local writes would overwrite everything that came meanwhile. */
  PATCHES_TEACH,
  /** A new row under the key of a displaced one would be taken for an update of it. */
  CLAIMS_TEACH_NO_INSERT,
  /** The same where the patches are concurrent, and so do not tell the before-image. */
  MERGE_BY_VALUE,
  /** An origin that cannot apply its own patch would differ from the others for good. */
  UNKNOWN_GOES_WHOLE,
  /** A patch that a whole row overwrites would be in no log if no node knew the ordered row. */
  UNMERGED_PATCHES_ARE_LOGGED,
  /** An update of a row that Marmot also resends would revive it after a concurrent delete. */
  RESEND_KEEPS_UPDATE,
  /**
   * A schema statement would make the pending updates of all tables that it compares travel whole.
   */
  UNALTERED_TABLES_MERGE,
  /** The same if Marmot has missed the statement. */
  WRITTEN_ROWS_ARE_NOT_RESENT,
  /** It would then resend all small tables, and the next updates would travel whole. */
  UNALTERED_ROWS_ARE_NOT_RESENT,
  /** The same for the rows that have nothing but the fill in the table's new columns. */
  FILLED_ROWS_ARE_NOT_RESENT,
  /** The next update of the row would travel whole, or repeat the write that has cancelled it. */
  CANCELLED_RESENDS_ARE_FORGOTTEN,

  /** The next update of a renumbered row, or of a child, would overwrite concurrent writes. */
  VERSIONS_FOLLOW_MOVES,
  /** Of two new rows that get the rowid of a deleted one, one would be lost. */
  REUSED_ROWIDS_MOVE,
  /** Pending rows would overwrite what a snapshot brings. */
  INSTALL_REBASES,
  /** A snapshot could not apply patches under the keys that are pending at its donor. */
  DONOR_KEEPS_BEFORE_IMAGES,
  /** Children would outlive a concurrent delete of their parent. */
  REPAIR,
  /** The same where a resend, a schema change or a node that does not merge yet sends the row. */
  REPAIR_UNEDITED,
  /** Orphans that the application has made on purpose would be deleted. */
  REPAIR_ONLY_CONCURRENT,
  /** An orphan would be deleted although no concurrent write has changed its reference. */
  UNCHANGED_REFERENCES_STAY,
  /** An old row that is moved under a deleted parent would be deleted with its descendants. */
  MOVES_ARE_UNDONE,
  /** Other nodes would show that row as an orphan until the deleting node has undone the move. */
  MOVES_ARE_REMEMBERED,
  /**
   * The row would stay an orphan where its node has no before-image, and so cannot undo the move.
   */
  WHOLE_MOVES_ARE_CHECKED,
  /** The same where it learns the before-image later, and so sends the move as a patch. */
  TAUGHT_MOVES_ARE_CHECKED,
  /** The row would stay an orphan where a snapshot brings the move. */
  INSTALL_UNDOES_MOVES,
  /** A new child would be deleted where its parent's key is changed under ON UPDATE CASCADE. */
  CHILDREN_FOLLOW_NEW_KEYS,
  /** A new child would stay an orphan where the UNIQUE column that it references is changed. */
  CHILDREN_FOLLOW_NEW_VALUES,
  /** The children of a row whose UNIQUE value is undone would pass to the row that has it. */
  CHILDREN_FOLLOW_UNDO,
  /** An old row would be removed because another row has got the key that it was given. */
  LOST_KEYS_RETURN,
  /** The same where it has no before-image, and would count as an update of the other row. */
  CHANGED_KEYS_ARE_INSERTS,
  /** The same where it loses a UNIQUE value that it got together with its key. */
  CHANGED_KEYS_KEEP_THEIR_PAST,
  /** A row that two nodes give different keys would stay under both. */
  FIRST_KEY_CHANGE_WINS,
  /** A delete that loses to a change of the row's key would be in no conflict log. */
  LOST_DELETES_ARE_LOGGED,
  /** An old row would be deleted with a parent whose key two nodes have inserted. */
  OLD_CHILDREN_STAY,
  /** Other children of such a parent would pass to the later row without an entry. */
  PASSED_CHILDREN_ARE_LOGGED,
  /** A child would pass to another row, which was inserted after its parent was deleted. */
  REUSED_KEYS_ARE_DELETES,
  /** Any concurrent write of such a child would make it an orphan of the deleted row. */
  REUSED_KEYS_KEEP_NEW_CHILDREN,
  /** The same where the child is ordered first. */
  PENDING_REUSE_COUNTS,
  /** Each node would log an orphan at the position at which it meets it. */
  ORPHANS_ARE_LOGGED_ONCE,
  /** A lagging node's repair would overwrite what an application has written since. */
  REPAIRS_YIELD,
  /** Its own file would show the repair in place of that write until the repair is ordered. */
  PENDING_REPAIRS_YIELD,
  /** The row that a repair has yielded to would lose against a later claim, and both be undone. */
  YIELDED_REPAIRS_CLAIM_NOTHING,
  /** A pending update would write a migration's values again, over later ones. */
  BACKFILL_IS_NO_UPDATE,
  /** Orphans would stay where a node's change set is ordered after it has become the primary. */
  NEW_PRIMARY_REPAIRS,
  /**
   * Two nodes that undo different rows of one collision would undo each other's repairs for ever.
   */
  FIRST_REPAIR_WINS,
  /** Each node whose repair meets a delete would log the row as its application's write. */
  LOST_REPAIRS_ARE_NO_LOSS,
  /** An old row would be deleted because another row has got the same UNIQUE value. */
  FIRST_CLAIM_WINS,
  /** A node would show a later claim while the first one waits for a pending row. */
  DEFERRED_CLAIMS_COUNT,
  /** The same where the transaction that lost has given the former value to another row. */
  UNDO_FREES_VALUES,
  /** The row with the first claim would be removed when it is updated while it is kept out. */
  WAITING_ROWS_STAY_FIRST,
  /** Concurrent changes of a counter would together violate its CHECK. */
  SUMS_ARE_CHECKED,
  /** The same in the file of the later writer, until its patch is ordered. */
  REBASE_CHECKS,
  /** Of two nodes that create one tag, the first would lose its links. */
  FOLLOW_SURVIVOR,
  /** A row that was changed while Marmot was stopped would overwrite other nodes' increments. */
  LOGGED_INCREMENTS_ADD,
  /** The same where that node cannot tell the ordered row, and has to send its own again. */
  ORDERED_COUNTERS_ARE_KNOWN,
  /** The local row equals that estimate, so a delete would end its updates without an entry. */
  ESTIMATES_HIDE_NO_LOSS,
  /**
   * The file had no row under a deferred key. Removing a new one there would delete the old one.
   */
  DEFERRED_ROWS_OUTLAST_INSERTS,
  /** The receiver would update an outdated row, and overwrite the rejected version with it. */
  SNAPSHOTS_AWAIT_REPAIRS,
  /** A snapshot would undo, without an entry, what a rebuilt table got while it had no triggers. */
  INSTALL_KEEPS_UNSEEN_WRITES,
  /** A snapshot's new column would turn a resend into a write, which overwrites other columns. */
  FILLED_RESENDS_YIELD,
  /**
   * A resend that violates a new constraint would undo the migration's write, or delete its row.
   */
  VIOLATING_RESENDS_YIELD,
  /** An update that violates a new constraint would delete its row, or revive a deleted one. */
  VIOLATING_UPDATES_ARE_UNDONE,
  /** A row would violate a CHECK that its writer did not know, or be removed for its types. */
  NEW_CHECKS_HOLD,
  /** The same where its node sends it only after it has applied that CHECK. */
  UNSENT_ROWS_MEET_NEW_CHECKS,
  /** A duplicate that arrives under a pending key would stay rejected on every node. */
  PENDING_ROWS_UNDO_REFUSED_VALUES,
  /** The other columns of an update that violates a new constraint would be lost with it. */
  VALID_COLUMNS_STAY,
  /** A delete that the operator has kept would yield to any update, and without an entry. */
  KEPT_DELETES_COUNT,
  /** Without before-images, each node would wait for the others to undo its own row. */
  STUCK_CLAIMS_ASK_FOR_REPAIR,
  /** A whole update would lose to a deferred row, and its old row would be removed. */
  KEPT_VALUES_ARE_NO_CLAIMS,
  /** A pending update would revive a row whose delete and resend a snapshot brings. */
  RESENT_DELETES_STAY,
  /** An outdated repair would stay visible while the newer row collides with an unsent one. */
  OUTDATED_REPAIRS_ARE_WITHDRAWN,
  /** A repair that has yielded would keep the row's next claim from being decided and logged. */
  YIELDED_REPAIRS_HIDE_NO_CLAIM,
  /** The row that a repair has yielded to would stay an orphan if its parent is gone by then. */
  YIELDED_REPAIRS_ARE_CHECKED,
  /** An update would revive a row that was deleted while its table had no triggers. */
  UNSEEN_DELETES_WIN,
  /** A snapshot would silently replace an update that was made while its table had no triggers. */
  INSTALL_LOGS_UNSEEN_UPDATES,
  /** A row would stay an orphan if its parent was deleted on a node that had deferred it. */
  DEFERRED_CHILDREN_ARE_CHECKED,
  /** A new child would be deleted where a snapshot brings the change of its parent's key. */
  KEY_CHANGES_ARE_STORED,
  /** An update would travel whole where a snapshot has renumbered its row. */
  INSTALL_REBASES_RENUMBERED,
  /** A row would be doubled where a snapshot brings another change of its key. */
  INSTALL_DECIDES_KEY_CHANGES,
  /** A moved row would stay an orphan where a snapshot has this node's delete of its parent. */
  INSTALL_CHECKS_ORDERED_DELETES,
  /** A node's own change set would undo later writes to a table that had no triggers. */
  REBUILDS_OUTDATE_SENT_ROWS,
  /** Orphans would stay where a snapshot brings the concurrent write. */
  INSTALL_REPAIRS
}
