package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.LogRow;
import java.util.List;

/**
 * A change set at its position, with its rows under the keys where they belong. Immutable.
 *
 * @param own whether this very file has its rows
 */
public record Applying(ChangeSet changes, boolean own, long position) {
  /** Stands for the mirror's own writes, which have seen the rows up to {@code base}. */
  public static Applying ofMirror(long base, long position) {
    return new Applying(
        new ChangeSet(new ChangeSetId(0, 0, 0), 0, LogRow.NONE, 0, base, List.of()),
        false,
        position);
  }
}
