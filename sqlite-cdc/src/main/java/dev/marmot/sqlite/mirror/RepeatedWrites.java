package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.RowImage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Recognizes writes that leave a row as their origin already had it
 * (docs/internals/conflicts.md#equal-writes). It follows a row from its first EQUAL conflict until
 * other content is ordered. Confined to the applier thread.
 */
public final class RepeatedWrites {
  /** The rows that were used longest ago are forgotten; each is then logged once more. */
  private static final int MOST_ROWS = 50_000;

  private final Map<Long, Content> rows = new LinkedHashMap<>(16, 0.75f, true);

  private long noted;

  /**
   * What a row has held since a position.
   *
   * @param files that have written it
   */
  private record Content(int hash, long since, List<Long> files) {}

  /** Call for each image with values: other content ends the observation of its row. */
  public void ordered(RowImage image) {
    Content known = rows.isEmpty() ? null : rows.get(image.keyHash());
    if (known != null && (image.tombstone() || known.hash() != image.values().hashCode())) {
      rows.remove(image.keyHash());
    }
  }

  /**
   * Notes a write with the same content as a concurrent one, after {@link #ordered}.
   *
   * @return whether its origin had that content before, so that the write changed nothing there
   */
  boolean repeats(ChangeSet changes, RowImage image, long position) {
    noted++;
    Content known = rows.get(image.keyHash());
    if (known == null) {
      known = new Content(image.values().hashCode(), position, new ArrayList<>(2));
      rows.put(image.keyHash(), known);
      if (rows.size() > MOST_ROWS) {
        rows.remove(rows.keySet().iterator().next());
      }
    }
    if (known.files().contains(changes.file())) {
      return true;
    }
    known.files().add(changes.file());
    return changes.base() >= known.since() && !image.over();
  }

  /** How often {@link #repeats} was called. */
  long noted() {
    return noted;
  }
}
