package dev.marmot.sqlite;

import java.util.List;

/**
 * How the ordered rows after a change set differ from the rows that it has
 * (docs/internals/merging.md). Most change sets have none. Immutable.
 *
 * @param merged the rows under its keys where it has taken effect, but in another way
 * @param kept the rows or tombstones under its keys where it has had no effect. One that is derived
 *     too names the key of its origin's row
 * @param derived what a constraint has changed; each edit says how the row differs from the former
 *     one
 * @param outdated the writes that have lost to newer ones, as patches of what they still change
 * @param notUndone the old rows that could not return to their parents; the status warns of them
 */
public record Decision(
    List<RowImage> merged,
    List<RowImage> kept,
    List<RowImage> derived,
    List<RowImage> outdated,
    List<Conflict> conflicts,
    List<Conflict> notUndone) {
  public static final Decision NONE =
      new Decision(List.of(), List.of(), List.of(), List.of(), List.of(), List.of());

  public boolean changesRows() {
    return !(merged.isEmpty() && kept.isEmpty() && derived.isEmpty());
  }
}
