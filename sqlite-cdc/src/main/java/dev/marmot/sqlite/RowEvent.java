package dev.marmot.sqlite;

/**
 * A row has changed its key, a reference or a referenced value. Its images have only the columns
 * that constraints tie together. Immutable.
 *
 * @param id larger for later ones; 0 for one that is yet to be stored
 * @param file of the origin; 0 if a constraint has changed the row
 */
public record RowEvent(
    long id, long position, long file, Kind kind, RowImage before, RowImage after) {
  /** Whether the same row is under the same key before and afterwards. */
  public boolean keepsKey() {
    return !before.tombstone()
        && !after.tombstone()
        && before.keyHash() == after.keyHash()
        && kind != Kind.FOLLOWED;
  }

  /** The names are stored. */
  public enum Kind {
    /** The ordered row has changed. */
    CHANGED,
    /** The origin's file has the row as it is before, but the mirror as it is afterwards. */
    CORRECTED,
    /** The origin's file has a new row, for which another one stands in the mirror. */
    JOINED,
    /** The same, but the other row is a different one, which gets only the children. */
    FOLLOWED;

    /** Whether it concerns only the origin's file. */
    public boolean isOfOrigin() {
      return this == CORRECTED || this == JOINED || this == FOLLOWED;
    }
  }
}
