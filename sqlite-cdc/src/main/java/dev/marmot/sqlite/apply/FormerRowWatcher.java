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
   */
  void replacing(RowImage row) throws SQLException;
}
