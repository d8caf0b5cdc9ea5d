package dev.marmot.sqlite;

import java.util.List;

/**
 * A change set whose rows are where they belong. Immutable.
 *
 * @param moved the rows that it moves: none in nearly all change sets. One of its origin's own that
 *     has any changes that file, too
 * @param evicted tombstones of the ordered rows that make way for its rows
 */
public record Placed(ChangeSet changes, List<Moved> moved, List<Moved> evicted) {
  public Placed {
    moved = List.copyOf(moved);
    evicted = List.copyOf(evicted);
  }

  public Placed(ChangeSet changes, List<Moved> moved) {
    this(changes, moved, List.of());
  }
}
