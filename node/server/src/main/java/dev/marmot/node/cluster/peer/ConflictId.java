package dev.marmot.node.cluster.peer;

/** An entry of one file's conflict log, or list of removed rows; id 0 is before the first. */
record ConflictId(long file, long id) {
  static final ConflictId NONE = new ConflictId(0, 0);

  /** Whether reading up to this entry includes another. */
  boolean covers(ConflictId other) {
    return file == other.file && id >= other.id;
  }
}
