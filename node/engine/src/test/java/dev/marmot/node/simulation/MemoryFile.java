package dev.marmot.node.simulation;

import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.Parked;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.RowMove;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One committed state of a SQLite file: rows, change log, bookkeeping. A transaction changes a
 * copy; what is committed is not changed any more.
 */
final class MemoryFile {
  /**
   * One row of the change log.
   *
   * @param mark drawn when it was written
   * @param inserted whether it is about a new row whose key SQLite chose
   * @param withdrawn whether it says that nothing is under the key, though a large row is
   */
  record Change(long seq, int mark, RowKey key, boolean inserted, boolean withdrawn) {
    private Change under(RowKey other) {
      return new Change(seq, mark, other, inserted, withdrawn);
    }
  }

  /** The conflict log, newest first; states share their tails. */
  record Conflicts(Conflict newest, @Nullable Conflicts older, int length) {}

  /** The application's writes that led to this state, newest first; states share their tails. */
  private record History(LocalWrite newest, @Nullable History older) {}

  final long file;
  final Map<RowKey, RowImage> rows = new LinkedHashMap<>();
  final Deque<Change> changeLog = new ArrayDeque<>();
  final Set<RowKey> notes = new LinkedHashSet<>();
  final Map<RowKey, Parked> parked = new LinkedHashMap<>();
  final Map<RowKey, RowImage> hidden = new LinkedHashMap<>();
  final Set<RowKey> skipped = new HashSet<>();
  final Map<RowKey, Held> held = new LinkedHashMap<>();

  /** Keys whose rows, if there are any, are too large to be sent. */
  final Set<RowKey> large = new HashSet<>();

  final Set<RowMove> moves = new LinkedHashSet<>();
  final Map<Integer, LastApplied> last = new HashMap<>();
  final Map<Integer, Long> minEpoch = new HashMap<>();
  final Deque<WriterEntry> writers = new ArrayDeque<>();

  /** The simulation's own: the newest local delete of each key. */
  final Map<RowKey, Long> deletes = new HashMap<>();

  /** Newest change log row ever, whether or not it is still there. */
  long newestSeq;

  /** Change log rows up to this one are applied; the newest of them may still be there. */
  long settledSeq;

  long term;
  long position = -1;
  long windowStart;
  private @Nullable Conflicts conflicts;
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
    copy.notes.addAll(notes);
    copy.parked.putAll(parked);
    copy.hidden.putAll(hidden);
    copy.skipped.addAll(skipped);
    copy.held.putAll(held);
    copy.moves.addAll(moves);
    copy.large.addAll(large);
    copy.last.putAll(last);
    copy.minEpoch.putAll(minEpoch);
    copy.writers.addAll(writers);
    copy.deletes.putAll(deletes);
    copy.newestSeq = newestSeq;
    copy.settledSeq = settledSeq;
    copy.term = term;
    copy.position = position;
    copy.windowStart = windowStart;
    copy.conflicts = conflicts;
    copy.history = history;
    return copy;
  }

  ReplicaState state() {
    return new ReplicaState(term, position, file, 0, last, minEpoch, windowStart);
  }

  /** Pending keys with the newest change log row of each, oldest first. */
  Map<RowKey, Long> pending() {
    return pending(settledSeq);
  }

  /** The same when change log rows up to this one are applied. */
  Map<RowKey, Long> pending(long settled) {
    Map<RowKey, Long> newest = new LinkedHashMap<>();
    for (Change change : changeLog) {
      if (change.seq() > settled || isLarge(change.key())) {
        newest.remove(change.key());
        newest.put(change.key(), change.seq());
      }
    }
    return newest;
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
  Map<RowKey, Change> changesAfter(long seq) {
    Map<RowKey, Change> newest = new LinkedHashMap<>();
    for (Change change : changeLog) {
      if (change.seq() > seq) {
        Change before = newest.remove(change.key());
        boolean inserted = before == null ? change.inserted() : before.inserted();
        boolean withdrawn = change.withdrawn() || (before != null && before.withdrawn());
        newest.put(
            change.key(),
            new Change(change.seq(), change.mark(), change.key(), inserted, withdrawn));
      }
    }
    return newest;
  }

  /** Rows of before that were gone at a change log row, and whose keys new ones got after it. */
  List<Change> goneBetween(long after, long until) {
    Map<RowKey, Change> first = changesAfter(after);
    Map<RowKey, Change> next = changesAfter(until);
    return changeLog.stream()
        .filter(change -> change.seq() > after && change.seq() <= until)
        .map(Change::key)
        .distinct()
        .filter(key -> next.containsKey(key) && next.get(key).inserted())
        .map(first::get)
        .filter(change -> !change.inserted())
        .toList();
  }

  /** Whether a row is too large to be sent: its key stays pending. */
  boolean isLarge(RowKey key) {
    return large.contains(key) && rows.containsKey(key);
  }

  /** Says of large rows that they are gone. */
  void withdraw(List<RowKey> keys) {
    for (RowKey key : keys) {
      logChange(key, false, true);
      skipped.add(key);
    }
  }

  void logChange(RowKey key) {
    logChange(key, false, false);
  }

  void logInsert(RowKey key) {
    logChange(key, SampleTable.named(key.table()).choosesKeys(), false);
  }

  private void logChange(RowKey key, boolean inserted, boolean withdrawn) {
    newestSeq++;
    int mark = marks.incrementAndGet();
    changeLog.addLast(new Change(newestSeq, mark, key, inserted, withdrawn));
  }

  /** What was drawn for a change log row; 0 when it is not there. */
  int mark(long seq) {
    return changeLog.stream()
        .filter(change -> change.seq() == seq)
        .mapToInt(Change::mark)
        .findFirst()
        .orElse(0);
  }

  /** Every row that may be there. */
  List<RowKey> keys() {
    List<RowKey> keys = new ArrayList<>(SampleTable.KEYS);
    rows.keySet().stream().filter(key -> !SampleTable.KEYS.contains(key)).forEach(keys::add);
    return keys;
  }

  /** The key that SQLite chooses for a new row. */
  RowKey newKey(SampleTable table) {
    return table.key(
        1
            + rows.values().stream()
                .filter(row -> SampleTable.of(row) == table)
                .mapToLong(row -> row.rowid().orElseThrow())
                .max()
                .orElse(0));
  }

  /** A row gets another key, with what the log says of it. */
  void move(RowKey from, RowImage there) {
    RowKey to = SampleTable.key(there);
    RowImage row = rows.remove(from);
    if (row != null) {
      rows.put(to, SampleTable.named(to.table()).under(row, there.rowid().orElseThrow()));
    }
    Long deleted = deletes.remove(from);
    if (deleted != null) {
      deletes.put(to, deleted);
    }
    List<Change> log =
        changeLog.stream()
            .map(change -> change.key().equals(from) ? change.under(to) : change)
            .toList();
    changeLog.clear();
    changeLog.addAll(log);
  }

  /** Pending rows that hold the key of a row that has moved follow it. */
  void followReferences(List<RowMove> moves, Set<RowKey> pending) {
    Map<Long, Long> moved =
        moves.stream()
            .filter(move -> move.table().equals("thread"))
            .collect(Collectors.toMap(RowMove::from, RowMove::to));
    KeyReference.NewKeys newKeys =
        (table, key) ->
            moved.containsKey(key) ? OptionalLong.of(moved.get(key)) : OptionalLong.empty();
    for (RowKey key : pending) {
      List<KeyReference> references = SampleTable.named(key.table()).references();
      rows.computeIfPresent(
          key, (same, row) -> row.with(KeyReference.follow(row.values(), references, newKeys)));
    }
  }

  /** Replaces the change log rows after one. */
  void relog(long after, List<Change> changes) {
    changeLog.removeIf(change -> change.seq() > after);
    changeLog.addAll(changes);
    newestSeq = changes.isEmpty() ? after : changes.get(changes.size() - 1).seq();
  }

  void trimChangeLog(long maxSeq) {
    settledSeq = Math.max(settledSeq, maxSeq);
    changeLog.removeIf(
        change -> change.seq() <= maxSeq && change.seq() < newestSeq && !isLarge(change.key()));
  }

  /** Stored rows with another key that cannot stand beside the image. */
  List<RowImage> colliders(RowImage image) {
    RowKey key = SampleTable.key(image);
    List<RowImage> found = new ArrayList<>();
    rows.forEach(
        (other, row) -> {
          if (!other.equals(key) && SampleTable.collide(row, image)) {
            found.add(row);
          }
        });
    return found;
  }

  /** What everybody shall see under a key once nothing is pending: the parked image, or the row. */
  @Nullable RowImage value(RowKey key) {
    Parked waiting = parked.get(key);
    return waiting != null ? waiting.image() : rows.get(key);
  }

  /** Adds an entry, unless it is there. */
  void addConflict(Conflict conflict) {
    if (conflicts().stream().anyMatch(known -> same(known, conflict))) {
      return;
    }
    conflicts = new Conflicts(conflict, conflicts, conflictCount() + 1);
  }

  private static boolean same(Conflict one, Conflict other) {
    return one.position() == other.position()
        && one.reason() == other.reason()
        && one.losingOrigin() == other.losingOrigin()
        && SampleTable.key(one.losing()).equals(SampleTable.key(other.losing()));
  }

  private int conflictCount() {
    return conflicts == null ? 0 : conflicts.length();
  }

  /** The conflict log, newest first. */
  List<Conflict> conflicts() {
    return conflictsSince(new MemoryFile(file));
  }

  /** What the conflict log has more than in an earlier state, newest first. */
  List<Conflict> conflictsSince(MemoryFile earlier) {
    List<Conflict> more = new ArrayList<>();
    Conflicts at = conflicts;
    while (at != null && at.length() > earlier.conflictCount()) {
      more.add(at.newest());
      at = at.older();
    }
    return more;
  }

  /** What another conflict log lacks of this one, oldest first. */
  List<Conflict> conflictsBeyond(MemoryFile other) {
    List<Conflict> known = other.conflicts();
    List<Conflict> more = new ArrayList<>();
    for (Conflict conflict : conflicts()) {
      if (known.stream().noneMatch(one -> same(one, conflict))) {
        more.add(0, conflict);
      }
    }
    return more;
  }

  /** Tokens of all images in the conflict log. */
  Set<Long> conflictTokens() {
    return conflicts().stream()
        .filter(conflict -> conflict.reason() != Conflict.Reason.RENUMBERED) // it is not lost
        .map(Conflict::losing)
        .filter(losing -> !losing.tombstone())
        .map(SampleTable::token)
        .collect(Collectors.toSet());
  }
}
