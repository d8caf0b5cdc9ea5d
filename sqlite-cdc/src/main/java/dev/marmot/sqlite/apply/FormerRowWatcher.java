package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import java.sql.SQLException;

/** Sees the ordered rows that an apply transaction replaces, inside it and on its thread. */
@FunctionalInterface
public interface FormerRowWatcher {
  /**
   * Called before each change of a key.
   *
   * @param row the rejected row if there is one, else the stored row or a tombstone
   * @param whole false if it is too large to be read
   */
  void replacing(RowImage row, boolean whole) throws SQLException;
}
