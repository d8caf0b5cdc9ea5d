package dev.marmot.node.format;

/**
 * What a node sends only once all members support it, because an older node would apply it
 * differently or not at all. The sender asks {@link ClusterFormat#allows} and marks its message.
 * The receiver goes by that mark alone, since nodes learn of the switch at different times.
 */
public enum WireFeature {
  /**
   * Witnesses and a choice of voters: an older node would wait for the former and undo the latter.
   */
  MEMBER_ROLES(3),

  /** {@code Record.unfinished}: a colliding row waits for the rest of a split transaction. */
  UNFINISHED_RECORDS(3),

  /** Rows of full-text and R-Tree tables, which an older node would log as dropped. */
  DOCUMENTS(3),

  /** Terms in the order log, and the calls that elect a primary. */
  PRIMARY(3),
  /** Rows from key blocks, whose references an older node would not follow when they move. */
  KEY_BLOCKS(3),
  /** {@code Record.joined}: an older node would decode all parts at once, and run out of memory. */
  WHOLE_TRANSACTIONS(3),

  /**
   * {@code Row.kind} and {@code Fence.policy}: an older node would store a patch as a whole row.
   */
  MERGING(3),
  /** {@code Record.undoable} and repairs: an older node would delete the row that came first. */
  UNDO(4),
  /** The policy's rule {@code upsert}, and its {@code Row.kind}: an older node can read neither. */
  UPSERTS(4),
  /** The {@code Row.kind} of a whole row with increments, which an older node cannot read. */
  INCREMENTS(4),
  /** {@code Fence.settings}: an older node would go on with its own options and key blocks. */
  SETTINGS(4),

  /** {@code Row.rowid} and {@code Record.keys}: an older node would ignore them. */
  KEY_STATE(4),

  /** Cuts of a directory. A cluster with {@code --data-dir} begins in this format. */
  DIRECTORY(4),

  /** Owners of files, and the top directory, in cuts: an older node would not apply them. */
  OWNERS(5),
  /** Renames, and blocks without data, in cuts: an older node would lack their content. */
  BLOCK_REFERENCES(5),

  /** Patches of only some unique columns: an older node would overwrite or undo the others. */
  SEPARATE_UNIQUE_COLUMNS(5),
  /** {@code Record.validated}: an older node would come to other rows and another feed. */
  VALIDATION(5),
  /** The policy's rule {@code distinct}, which an older node cannot read. */
  DISTINCT_ROWS(5),

  /** Stops of the application, and restores: an older node would start it meanwhile. */
  MAINTENANCE(5),

  /** The call {@code fetch-conflicts}, which an older node would refuse. */
  FETCH_CONFLICTS(5),

  /** Chunks and dated folders in a snapshot store, which an older node would not find. */
  STORE_CHUNKS(5);

  private final int format;

  WireFeature(int format) {
    this.format = format;
  }

  /** The first format that has the feature. */
  public int format() {
    return format;
  }
}
