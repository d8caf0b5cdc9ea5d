package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ChangeSetId;
import dev.marmot.sqlite.LogRow;
import java.util.List;

/**
 * A change set at its position, with its rows under the keys where they belong. Immutable.
 *
 * @param own whether this very file has its rows
 */
record Applying(ChangeSet changes, boolean own, long position) {
  /** Stands for the mirror's own writes, which have seen the rows up to {@code base}. */
  static Applying ofMirror(long base, long position) {
    return new Applying(
        new ChangeSet(new ChangeSetId(0, 0, 0), 0, LogRow.NONE, 0, base, List.of()),
        false,
        position);
  }
}
