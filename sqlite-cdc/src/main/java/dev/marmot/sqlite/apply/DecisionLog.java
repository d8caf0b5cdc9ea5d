package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;

/**
 * What a mirror keeps in order to decide, and of its decisions
 * (docs/internals/merging.md#the-history). Belongs to one apply transaction.
 */
public record DecisionLog(OpenTransaction open, MergeState state, boolean isCopy) {
  /**
   * In a mirror, keeps the decision about a change set until the file has passed it.
   *
   * @param number tells the decisions at one position apart
   */
  public void keep(long position, long number, Decision decision) {
    open.run("keep a decision", () -> state.decisions().add(position, number, decision));
  }

  /** In the application's file, reads that decision from its mirror. */
  public Decision find(long position, long number) {
    return open.get("read the mirror's decision", () -> state.decided(position, number));
  }

  public void add(RowEvent event) {
    open.run("write the history of a row", () -> state.history().add(event, List.of()));
  }

  /** The same with the whole row that the event deletes. */
  public void addDelete(RowEvent event, RowImage row) {
    open.run("write the history of a row", () -> state.history().add(event, List.of(row)));
  }

  /** See {@link RowEvents#addDeletes}. */
  public void addDeletes(
      long position, long file, List<RowImage> outlines, List<RowImage> remains) {
    open.run(
        "write the history", () -> state.history().addDeletes(position, file, outlines, remains));
  }

  /** That row; empty for any other event. */
  public Optional<RowImage> remains(RowEvent event) {
    return open.get("read the history of a row", () -> state.history().remains(event.id()));
  }

  /** Keeps the patches that undo the updates of one change set. */
  public void addInverses(long position, long file, List<RowImage> inverses) {
    open.run("write the history", () -> state.history().addInverses(position, file, inverses));
  }

  /**
   * Visits those of all other files from a position on, the newest first, each with its position.
   */
  public void forEachInverse(long from, long file, ObjLongConsumer<RowImage> visitor) {
    open.run("read the history", () -> state.history().forEachInverse(from, file, visitor));
  }

  /** In a mirror, removes all events. */
  public void forgetHistory() {
    if (isCopy) {
      open.run("forget the history", () -> state.history().clear());
    }
  }

  /**
   * The events after a position of the rows that had this key before or afterwards, oldest first. A
   * key that many nodes write has hundreds of earlier ones, which are not decoded.
   */
  public List<RowEvent> ofKey(long keyHash, long after) {
    return open.get("read the history of a row", () -> state.history().ofKey(keyHash, after));
  }

  /** The same for a question about departures, whose cost must not grow with a row's updates. */
  public List<RowEvent> leaving(long keyHash, long after) {
    return open.get("read the history of a row", () -> state.history().leaving(keyHash, after));
  }

  /** Tests the events of a table after a position, oldest first, until one passes. */
  public boolean anyOfTable(String table, long after, Predicate<RowEvent> test) {
    return open.get(
        "read the history of a table", () -> state.history().anyOfTable(table, after, test));
  }

  /** One that exists. */
  public RowEvent event(long id) {
    return open.get("read the history of a row", () -> state.history().event(id));
  }
}
