package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.DecisionLog;
import dev.marmot.sqlite.DecisionLog.Event;
import dev.marmot.sqlite.RowImage;
import java.util.List;
import java.util.function.ObjLongConsumer;

/**
 * A mirror's decisions and history, or a file's view of them. Confined to one apply transaction.
 */
record SqliteDecisions(OpenTransaction open, MergeState state, boolean isCopy)
    implements DecisionLog {
  @Override
  public void keep(long position, long number, Decision decision) {
    open.run("keep a decision", () -> state.decisions().add(position, number, decision));
  }

  @Override
  public Decision find(long position, long number) {
    return open.get("read the mirror's decision", () -> state.decided(position, number));
  }

  @Override
  public void add(Event event) {
    open.run("write the history of a row", () -> state.history().add(event));
  }

  @Override
  public void addInverses(long position, long file, List<RowImage> inverses) {
    open.run("write the history", () -> state.history().addInverses(position, file, inverses));
  }

  @Override
  public void forEachInverse(long from, long file, ObjLongConsumer<RowImage> visitor) {
    open.run("read the history", () -> state.history().forEachInverse(from, file, visitor));
  }

  @Override
  public void forgetHistory() {
    if (isCopy) {
      open.run("forget the history", () -> state.history().clear());
    }
  }

  @Override
  public List<Event> ofKey(long keyHash, long after) {
    return open.get("read the history of a row", () -> state.history().ofKey(keyHash, after));
  }

  @Override
  public List<Event> ofTable(String table, long after) {
    return open.get("read the history of a table", () -> state.history().ofTable(table, after));
  }
}
