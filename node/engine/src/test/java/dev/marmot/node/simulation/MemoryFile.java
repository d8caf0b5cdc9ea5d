package dev.marmot.node.simulation;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One committed state of a node's file: rows, change log, bookkeeping. A transaction changes a
 * copy; what is committed is not changed any more.
 */
final class MemoryFile {
  /**
   * One row of the change log.
   *
   * @param mark drawn when it was written
   */
  record Change(long seq, int mark, int key) {}

  /** The application's writes that led to this state, newest first; states share their tails. */
  private record History(LocalWrite newest, @Nullable History older) {}

  final long file;

  /** The token of the write that each key shows. */
  final Map<Integer, Long> rows = new TreeMap<>();

  final Deque<Change> changeLog = new ArrayDeque<>();

  final Map<Integer, LastApplied> last = new HashMap<>();
  final Map<Integer, Long> minEpoch = new HashMap<>();

  /** The simulation's own: the newest local delete of each key. */
  final Map<Integer, Long> deletes = new HashMap<>();

  /** Newest change log row ever, whether or not it is still there. */
  long newestSeq;

  /** Change log rows up to this one are applied; the newest of them may still be there. */
  long settledSeq;

  long term;
  long position = -1;
  private @Nullable History history;

  /** Newest mark that was drawn for any state of this file, also for those that are gone. */
  private final AtomicInteger marks;

  MemoryFile(long file) {
    this(file, new AtomicInteger());
  }

  private MemoryFile(long file, AtomicInteger marks) {
    this.file = file;
    this.marks = marks;
  }

  MemoryFile copy() {
    MemoryFile copy = new MemoryFile(file, marks);
    copy.rows.putAll(rows);
    copy.changeLog.addAll(changeLog);

    copy.last.putAll(last);
    copy.minEpoch.putAll(minEpoch);
    copy.deletes.putAll(deletes);
    copy.newestSeq = newestSeq;
    copy.settledSeq = settledSeq;
    copy.term = term;
    copy.position = position;
    copy.history = history;
    return copy;
  }

  ReplicaState state() {
    return new ReplicaState(term, position, file, 0, last, minEpoch, 0);
  }

  /** The keys with local writes that are not applied yet. */
  Set<Integer> pending() {
    return pending(settledSeq);
  }

  /** The same when change log rows up to this one are applied. */
  Set<Integer> pending(long settled) {
    Set<Integer> keys = new TreeSet<>();
    changeLog.stream().filter(it -> it.seq() > settled).forEach(it -> keys.add(it.key()));
    return keys;
  }

  /** A transaction of the application led to this state. */
  void written(List<LocalWrite> writes) {
    for (LocalWrite write : writes) {
      history = new History(write, history);
    }
  }

  /** All writes of the application that led to this state. */
  Set<LocalWrite> history() {
    Set<LocalWrite> writes = new LinkedHashSet<>();
    for (History at = history; at != null; at = at.older()) {
      writes.add(at.newest());
    }
    return writes;
  }

  /** The newest change of each key that changed after a change log row, oldest first. */
  Collection<Change> changesAfter(long seq) {
    Map<Integer, Change> newest = new LinkedHashMap<>();
    for (Change change : changeLog) {
      if (change.seq() > seq) {
        newest.remove(change.key());
        newest.put(change.key(), change);
      }
    }
    return newest.values();
  }

  void logChange(int key) {
    changeLog.addLast(new Change(++newestSeq, marks.incrementAndGet(), key));
  }

  /** What was drawn for a change log row; 0 when it is not there. */
  int mark(long seq) {
    return changeLog.stream()
        .filter(change -> change.seq() == seq)
        .mapToInt(Change::mark)
        .findFirst()
        .orElse(0);
  }

  /** The newest row of the log always stays. */
  void trimChangeLog(long maxSeq) {
    settledSeq = Math.max(settledSeq, maxSeq);
    changeLog.removeIf(change -> change.seq() <= maxSeq && change.seq() < newestSeq);
  }

  /** Applies an entry. A pending key keeps its local row, which is ordered later. */
  void apply(Plan.Entry entry) {
    for (Action action : entry.actions()) {
      if (action instanceof Action.OpenEpoch open) {
        minEpoch.put(open.origin(), open.epoch());
      } else if (action instanceof Action.Fire fire) {
        note(fire.changes());
      } else {
        ChangeSet changes = ((Action.Apply) action).changes();
        note(changes);
        Set<Integer> pending = pending();
        changes.rows().stream()
            .filter(row -> !pending.contains(OpaqueRows.key(row)))
            .forEach(row -> OpaqueRows.write(rows, row));
      }
    }
    term = entry.term();
    position = entry.index();
  }

  /** Applies own change sets that have waited in memory without their values. */
  void echo(Plan.Entry entry) {
    entry.actions().forEach(action -> note(((Action.Apply) action).changes()));
    term = entry.term();
    position = entry.index();
  }

  private void note(ChangeSet changes) {
    last.put(changes.origin(), changes.applied());
    if (changes.file() == file) {
      trimChangeLog(changes.maxSeq());
    }
  }
}
