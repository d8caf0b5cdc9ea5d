package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.List;

/**
 * Rows that a conversion took out of their tables. The transaction decides about them once the
 * author's rows are written. Confined to that transaction.
 *
 * @param all every row that the new schema refused
 * @param unseen those of them that are not pending and that the author had not seen; they are held
 * @param local rows of this node that exist nowhere else in the file now
 * @param incomplete pending and unseen rows that may lack a value, as they were; most of them are
 *     still in their tables
 */
public record RemovedRows(
    List<RowImage> all, List<RowImage> unseen, List<LocalRow> local, List<RowImage> incomplete) {
  RemovedRows() {
    this(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
  }

  /**
   * A write of this node that the author of a schema change had not seen.
   *
   * @param image to be stored, if the new schema allows it
   * @param written as the application wrote it, for the conflict log
   */
  public record LocalRow(RowImage image, RowImage written) {}
}
