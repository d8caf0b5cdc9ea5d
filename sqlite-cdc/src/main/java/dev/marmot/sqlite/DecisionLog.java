package dev.marmot.sqlite;

import java.util.List;
import java.util.function.ObjLongConsumer;

/**
 * What a mirror keeps in order to decide, and of its decisions
 * (docs/internals/merging.md#the-history). Belongs to one apply transaction.
 */
public interface DecisionLog {
  /**
   * In a mirror, keeps the decision about a change set until the file has passed it.
   *
   * @param number tells the decisions at one position apart
   */
  void keep(long position, long number, Decision decision);

  /** In the application's file, reads that decision from its mirror. */
  Decision find(long position, long number);

  void add(Event event);

  /** Keeps the patches that undo the updates of one change set. */
  void addInverses(long position, long file, List<RowImage> inverses);

  /**
   * Visits those of all other files from a position on, the newest first, each with its position.
   */
  void forEachInverse(long from, long file, ObjLongConsumer<RowImage> visitor);

  /** In a mirror, removes all events. */
  void forgetHistory();

  /**
   * The events after a position of the rows that had this key before or afterwards, oldest first. A
   * key that many nodes write has hundreds of earlier ones, which are not decoded.
   */
  List<Event> ofKey(long keyHash, long after);

  /** The events of a table after a position, oldest first. */
  List<Event> ofTable(String table, long after);

  /**
   * A row has changed its key, a reference or a referenced value. Its images have only the columns
   * that constraints tie together. Immutable.
   *
   * @param id larger for later ones; ignored by {@link #add}
   * @param file of the origin; 0 if a constraint has changed the row
   */
  record Event(long id, long position, long file, Kind kind, RowImage before, RowImage after) {
    /** The names are stored. */
    public enum Kind {
      /** The ordered row has changed. */
      CHANGED,
      /** Another insert has taken the key of a new row, and with it the children. */
      REPLACED,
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
}
