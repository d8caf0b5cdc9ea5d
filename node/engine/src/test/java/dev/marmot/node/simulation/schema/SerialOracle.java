package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import dev.marmot.node.replication.ChunkListener;
import dev.marmot.node.replication.apply.Planner;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Executes the statements of all applications on one plain table model, in the order in which the
 * order log has accepted their change sets. It knows statements, not images. One server would have
 * refused one of two statements that displace or orphan a row, or that delete and use a parent; the
 * conflict log says which. Confined to the test's thread.
 */
final class SerialOracle {
  /** A row, by its table and key. */
  record Key(String table, long id) {}

  enum Verb {
    INSERT,
    UPDATE,
    DELETE
  }

  /**
   * @param seq of the change log after it
   * @param life tells the rows apart that have had the key
   * @param values that it sets; it adds that of {@code n} in an update
   * @param old the row that its application has read
   */
  record Write(
      long seq, Key key, Verb verb, long life, Map<String, Long> values, Map<String, Long> old) {}

  private final List<Deque<Write>> unordered =
      List.of(new ArrayDeque<>(), new ArrayDeque<>(), new ArrayDeque<>());
  private final Map<Key, Map<String, Long>> rows = new HashMap<>();

  /** The lives of the inserts that have found their key taken. */
  private final Set<Long> refused = new HashSet<>();

  /** By key, the position of the last delete that has removed a row. */
  private final Map<Key, Long> deletedAt = new HashMap<>();

  /** By value, when it was written. Every value is written once. */
  private final Map<Long, Long> writtenAt = new HashMap<>();

  /** By position, the entries of the conflict log. */
  private final ListMultimap<Long, Conflict> entries = ArrayListMultimap.create();

  /** By key, the row that was deleted last. */
  private final Map<Key, Map<String, Long>> deletedRows = new HashMap<>();

  /** By life, the change set that has inserted a row, and its position. */
  private final Map<Long, Birth> births = new HashMap<>();

  private record Birth(ChangeSet changes, long position) {}

  /** Keys whose result may differ, because they were sent as whole rows. */
  final Set<Key> exempt = new HashSet<>();

  /** The same, except for their counter. */
  final Set<Key> onlyCounted = new HashSet<>();

  private final String onDelete;
  private final SharedLogs.Copy copy;
  private final ChunkIndex chunks;
  private final Map<String, Integer> events;
  private final List<String> trace;

  private ReplicaState state = new ReplicaState(0, -1, 0, 0, Map.of(), Map.of(), 0);

  /**
   * @param onDelete the action of a child's reference to its tag
   */
  SerialOracle(SharedLogs logs, String onDelete, Map<String, Integer> events, List<String> trace) {
    this.onDelete = onDelete;
    this.trace = trace;
    this.copy = logs.new Copy();
    this.chunks = new ChunkIndex(() -> state, ProtocolRules.ALL);
    this.events = events;
  }

  void wrote(int node, Write write) {
    unordered.get(node - 1).add(write);
  }

  void logged(Conflict entry) {
    entries.put(entry.position(), entry);
  }

  /** All files are equal, and no write is on its way. */
  void rested() {
    exempt.clear();
    onlyCounted.clear();
    refused.clear();
    entries.clear();
    deletedRows.clear();
    births.clear();
    deletedAt.clear();
    writtenAt.clear();
  }

  /** The rows that one server would have. */
  Map<Key, Map<String, Long>> rows() {
    return rows;
  }

  /** Follows the order log to its end. */
  void catchUp() {
    copy.deliver(Integer.MAX_VALUE, new ChunkListener(chunks));
    Planner planner = new Planner(copy, chunks, ProtocolRules.ALL);
    for (Optional<Plan> plan = planner.next(state, 1_000);
        plan.isPresent();
        plan = planner.next(state, 1_000)) {
      plan.get().entries().forEach(this::follow);
    }
    assertThat(unordered).as("statements that no change set covers").allMatch(Deque::isEmpty);
  }

  private void follow(Plan.Entry entry) {
    Map<Integer, ReplicaState.LastApplied> last = new HashMap<>(state.last());
    Map<Integer, Long> epochs = new HashMap<>(state.minEpoch());
    for (Plan.Action action : entry.actions()) {
      List<ChangeSet> sets = new ArrayList<>();
      if (action instanceof Plan.Action.OpenEpoch open) {
        epochs.put(open.origin(), open.epoch());
      } else if (action instanceof Plan.Action.Apply apply) {
        sets.add(apply.changes());
      } else if (action instanceof Plan.Action.Fire fire) {
        sets.add(fire.changes());
      } else if (action instanceof Plan.Action.ApplyParts parts) {
        parts.parts().forEach(part -> sets.add(part.get()));
      }
      for (ChangeSet changes : sets) {
        trace.add(
            "%d: n%d, base %d, all shown to %d, watermark %d, to %d: %s"
                .formatted(
                    entry.index(),
                    changes.origin(),
                    changes.base(),
                    changes.shownOfAll(),
                    changes.watermark().orElse(-1),
                    changes.maxSeq(),
                    changes.rows().stream().map(SerialOracle::describe).toList()));
        last.put(changes.origin(), changes.applied());
        refuseDeletes(entry.index());
        execute(changes);
        refuseDeletes(entry.index());
        refuseInserts(changes, entry.index());
      }
    }
    state = new ReplicaState(entry.term(), entry.index(), 0, 0, last, epochs, 0);
  }

  private static Key key(RowImage row) {
    return new Key(row.table(), row.rowid().orElse(0));
  }

  private void refuseDeletes(long position) {
    for (Conflict entry : entries.get(position)) {
      Key key = key(entry.losing());
      if (onDelete.equals("NO ACTION")
          && key.table().equals("tag")
          && entry.losing().tombstone()
          && !rows.containsKey(key)
          && deletedRows.containsKey(key)) {
        rows.put(key, deletedRows.remove(key));
      }
    }
  }

  private void refuseInserts(ChangeSet changes, long position) {
    for (Conflict entry : entries.get(position)) {
      boolean orphaned =
          entry.reason() == Conflict.Reason.ORPHANED
              && onDelete.equals("CASCADE")
              && entry.lostColumns().isEmpty();
      Key key = key(entry.losing());
      if ((orphaned || entry.reason() == Conflict.Reason.DISPLACED) && rows.containsKey(key)) {
        long life = Long.parseLong(RaceValues.text(entry.losing(), "life"));
        if (life == ContendingApplications.of(rows.get(key), "life")
            && (!orphaned || isNew(life, changes, entry.losing()))) {
          rows.remove(key);
          refused.add(life);
        }
      }
    }
  }

  private boolean isNew(long life, ChangeSet changes, RowImage row) {
    Birth birth = births.get(life);
    return birth != null
        && (birth.changes().origin() == changes.origin()
            ? birth.changes().equals(changes)
            : birth.position() > changes.shownOrOthers(row.keyHash()));
  }

  private void execute(ChangeSet changes) {
    Deque<Write> waiting = unordered.get(changes.origin() - 1);
    List<Write> covered = new ArrayList<>();
    while (!waiting.isEmpty() && waiting.getFirst().seq() <= changes.maxSeq()) {
      covered.add(waiting.removeFirst());
    }
    Set<Long> deleted =
        covered.stream()
            .filter(it -> it.verb() == Verb.DELETE)
            .map(Write::life)
            .collect(Collectors.toSet());
    Set<Key> inserted =
        covered.stream()
            .filter(it -> it.verb() == Verb.INSERT)
            .map(Write::key)
            .collect(Collectors.toSet());
    for (RowImage row : changes.rows()) {
      Key key = key(row);
      Edit.Kind kind = row.edit().kind();
      events.merge(
          "rows sent as " + (row.edit().hasBeforeImage() ? "PATCH" : kind), 1, Integer::sum);
      if (kind == Edit.Kind.NONE
          || kind == Edit.Kind.WHOLE
          || (kind == Edit.Kind.INSERT && !inserted.contains(key))
          || (kind == Edit.Kind.DELETE
              && (inserted.contains(key) || (row.inserted() && row.over())))) {
        exempt.add(key);
      } else if (kind == Edit.Kind.WHOLE_ADDING) {
        onlyCounted.add(key);
      }
    }
    Set<Long> born =
        covered.stream()
            .filter(it -> it.verb() == Verb.INSERT)
            .map(Write::life)
            .collect(Collectors.toSet());
    born.forEach(life -> births.put(life, new Birth(changes, state.position() + 1)));
    Set<Key> replaced =
        covered.stream()
            .filter(it -> it.verb() == Verb.DELETE)
            .filter(it -> !born.contains(it.life()) && !refused.contains(it.life()))
            .map(Write::key)
            .collect(Collectors.toCollection(HashSet::new));
    // Once its file has had another node's write of the key, an origin may have inserted afresh.
    for (RowImage row : changes.rows()) {
      Key key = key(row);
      long gone = deletedAt.getOrDefault(key, Long.MAX_VALUE);
      if ((row.inserted() && (row.over() || gone <= changes.base()))
          || (rows.containsKey(key) && isOutdated(rows.get(key), changes, row))) {
        replaced.remove(key);
      }
    }
    // All statements that a change set has of one row count as made with the last of them.
    Map<Key, Long> times = new HashMap<>();
    changes.rows().forEach(row -> times.put(key(row), row.writtenMillis()));
    changes.rows().forEach(this::updateDeleted);
    covered.forEach(
        write -> execute(write, deleted, replaced, times.getOrDefault(write.key(), 0L)));
  }

  /** A parent returns with the updates that conflict with nothing but its delete. */
  private void updateDeleted(RowImage update) {
    Map<String, Long> row = deletedRows.get(key(update));
    if (row == null
        || update.tombstone()
        || update.edit().claims()
        || !RaceValues.text(update, "life").equals(String.valueOf(row.get("life")))) {
      return;
    }
    Map<String, Long> next = new TreeMap<>(row);
    for (Edit.Former former : update.edit().former()) {
      String column = update.shape().columns().get(former.column());
      if (row.containsKey(column)) {
        long before = Long.parseLong(RaceValues.text(former.value()));
        if (!former.counter() && before != ContendingApplications.of(row, column)) {
          return;
        }
        next.merge(column, Long.parseLong(RaceValues.text(update, column)) - before, Long::sum);
      }
    }
    deletedRows.put(key(update), next);
  }

  /**
   * A statement concerns the row that its application saw, not a later one under the same key. An
   * insert needs a free key, unless it replaces an older row.
   */
  private void execute(Write write, Set<Long> deleted, Set<Key> replaced, long millis) {
    Map<String, Long> row = rows.get(write.key());
    boolean same = row != null && Long.valueOf(write.life()).equals(row.get("life"));
    if (write.verb() == Verb.INSERT && !deleted.contains(write.life())) {
      if (row == null || replaced.contains(write.key())) {
        rows.put(write.key(), new TreeMap<>(write.values()));
        writtenAt.put(write.life(), millis);
      } else {
        refused.add(write.life());
      }
    } else if (write.verb() == Verb.DELETE && same) {
      deletedRows.put(write.key(), rows.remove(write.key()));
      deletedAt.put(write.key(), state.position() + 1);
    } else if (write.verb() == Verb.UPDATE && row != null && same && isNewest(write, row, millis)) {
      write
          .values()
          .forEach(
              (column, value) ->
                  row.merge(column, value, (old, now) -> column.equals("n") ? old + now : now));
    }
  }

  /** An update yields to a later one of its group that it has not seen. */
  private boolean isNewest(Write update, Map<String, Long> row, long millis) {
    List<String> group = update.values().keySet().stream().filter(it -> !it.equals("n")).toList();
    if (group.stream()
        .map(row::get)
        .anyMatch(
            it -> !update.old().containsValue(it) && writtenAt.getOrDefault(it, 0L) > millis)) {
      return false;
    }
    group.stream()
        .map(update.values()::get)
        .filter(it -> !update.old().containsValue(it))
        .forEach(it -> writtenAt.put(it, millis));
    return true;
  }

  /** Of two rows that replace the same one, the one with the newest write stays. */
  private boolean isOutdated(Map<String, Long> row, ChangeSet changes, RowImage insert) {
    Birth birth = births.get(row.get("life"));
    return birth != null
        && birth.changes().origin() != changes.origin()
        && birth.position() > changes.shown(insert)
        && Stream.of("life", "a", "b", "c")
            .anyMatch(it -> writtenAt.getOrDefault(row.get(it), 0L) > insert.writtenMillis());
  }

  static String describe(RowImage row) {
    return "%s %s %s %s%s%s%s%s"
        .formatted(
            row.edit().kind(),
            row.table(),
            texts(row.key()),
            texts(row.values()),
            row.edit().former().stream()
                .map(it -> " @" + it.column() + "=" + RaceValues.text(it.value()))
                .collect(Collectors.joining()),
            row.edit().newKey().isEmpty() ? "" : " to " + texts(row.edit().newKey()),
            row.over() ? " over" : "",
            row.resent() ? " resent" : "");
  }

  static List<String> texts(List<SqliteValue> values) {
    return values.stream().map(RaceValues::text).toList();
  }
}
