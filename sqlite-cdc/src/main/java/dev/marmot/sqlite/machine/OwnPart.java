package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.capture.patch.RowEdits;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the echo of one part of a large transaction needs, so that the part is decoded before the
 * write lock is taken. Apart from the writer window, an echo only asks for the largest key of each
 * {@link Kind}. Immutable.
 *
 * @param largest the part with one row of each kind
 * @param counts how many rows each of those stands for
 */
record OwnPart(ChangeSet largest, List<Integer> counts, List<WriterEntry> writers) {
  private static final int MAX_KINDS = 200;

  /**
   * @param range of {@link MoveTargets}, for an inserted row
   */
  private record Kind(
      TableShape shape, RowImage.KeyOwnership owner, boolean movable, boolean edited, long range) {}

  /**
   * Empty if the echo has to look at each row.
   *
   * @param remembered whether its keys enter the writer window
   */
  static Optional<OwnPart> of(ChangeSet part, long position, int slot, boolean remembered) {
    Map<Kind, List<RowImage>> kinds = new LinkedHashMap<>();
    for (RowImage row : part.rows()) {
      long key = row.ownership() == RowImage.KeyOwnership.NONE ? 0 : row.rowid().orElse(0);
      if (row.over() || RowRules.isBareTombstone(row) || key > MoveTargets.LAST) {
        return Optional.empty();
      }
      boolean edited = row.edit().kind() != Edit.Kind.NONE;
      Kind kind =
          new Kind(row.shape(), row.ownership(), row.movable(), edited, key / MoveTargets.RANGE);
      kinds.computeIfAbsent(kind, it -> new ArrayList<>()).add(row);
    }
    if (kinds.size() > MAX_KINDS) {
      return Optional.empty();
    }
    List<RowImage> largest =
        kinds.values().stream().map(it -> Collections.max(it, RowEdits.BY_ROWID)).toList();
    return Optional.of(
        new OwnPart(
            part.with(largest).keysOnly(),
            kinds.values().stream().map(List::size).toList(),
            remembered ? WriterWindow.entries(part, part.rows(), position, slot) : List.of()));
  }

  /** With as many rows in each table as the part has. */
  ChangeSet counted() {
    List<RowImage> rows = new ArrayList<>();
    for (int i = 0; i < counts.size(); i++) {
      rows.addAll(Collections.nCopies(counts.get(i), largest.rows().get(i)));
    }
    return largest.with(rows);
  }
}
