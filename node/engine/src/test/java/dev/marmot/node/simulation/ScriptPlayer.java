package dev.marmot.node.simulation;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Does and checks what a script says. Confined to one thread. */
final class ScriptPlayer {
  private final Scenario nodes;
  private final RowNames names = new RowNames();

  ScriptPlayer(Scenario nodes) {
    this.nodes = nodes;
  }

  Scenario nodes() {
    return nodes;
  }

  /** The nodes that a script means; every node is every one that is up. */
  List<Integer> ids(String node) {
    return node.startsWith("n")
        ? List.of(Integer.valueOf(node.substring(1)))
        : nodes.up().stream().map(one -> one.id).toList();
  }

  /** One transaction. */
  void write(String node, String rows) {
    List<String> each = rows(rows).toList();
    for (int id : ids(node)) {
      nodes.transact(id, transaction -> each.forEach(row -> RowNames.write(transaction, row)));
      each.forEach(row -> names.written(nodes.file(id), row));
    }
  }

  /** A new row holds the key of another one. */
  void writeReference(String node, String row, String other) {
    for (int id : ids(node)) {
      long key = SampleTable.number(names.keyOf(nodes.file(id), other));
      nodes.transact(
          id,
          transaction ->
              transaction.insert(
                  Statements.OnConflict.ABORT,
                  SampleTable.THREAD,
                  List.of(new SqliteValue.Int(key))));
      names.written(nodes.file(id), row);
    }
  }

  /** A row whose key SQLite chose becomes another one. */
  void change(String node, String row, String other) {
    for (int id : ids(node)) {
      RowKey key = names.keyOf(nodes.file(id), row);
      List<SqliteValue> values = Objects.requireNonNull(nodes.file(id).rows.get(key)).values();
      List<SqliteValue> rest = values.subList(0, values.size() - 1);
      nodes.transact(id, t -> t.update(Statements.OnConflict.ABORT, key, key, rest));
      names.written(nodes.file(id), other);
    }
  }

  /** The row is held back until it is written again. */
  void writeLarge(String node, String row) {
    write(node, row);
    ids(node).forEach(id -> nodes.enlarge(id, RowNames.key(row.substring(0, 1))));
  }

  void delete(String node, String key) {
    ids(node).forEach(id -> nodes.transact(id, t -> t.delete(RowNames.key(key))));
  }

  /** A record comes to the order log once more, or first by another way. */
  void repeat(String row) {
    nodes.proposeRecord(names.token(row));
  }

  void hasSnapshot(String node, boolean whole) {
    for (int id : ids(node)) {
      Violation.check(
          nodes.donates(id) == whole, "n%d has %s snapshot", id, whole ? "no whole" : "a whole");
    }
  }

  /** Somebody who never opened an epoch sends a row. */
  void intrude(String row) {
    nodes.intrude(names.foreign(row));
  }

  void shows(String node, String rows) {
    String expected = rows(rows).sorted().collect(Collectors.joining(", "));
    for (int id : ids(node)) {
      String shown = names.text(nodes.file(id).rows.values());
      Violation.check(shown.equals(expected), "n%d shows %s", id, shown);
    }
  }

  void showsReference(String node, String row, String expected) {
    for (int id : ids(node)) {
      MemoryFile file = nodes.file(id);
      RowImage holder = Objects.requireNonNull(file.rows.get(names.keyOf(file, row)));
      long held = ((SqliteValue.Int) holder.values().get(0)).value();
      RowImage found = file.rows.get(SampleTable.THREAD.key(held));
      String shown = found == null ? "nothing" : names.text(found);
      Violation.check(shown.equals(expected), "n%d shows that %s references %s", id, row, shown);
    }
  }

  void reports(String node, String losses) {
    String expected = rows(losses).sorted().collect(Collectors.joining(", "));
    for (int id : ids(node)) {
      List<Conflict> log = nodes.file(id).conflicts();
      String reported =
          log.isEmpty()
              ? "nothing"
              : log.stream().map(this::text).sorted().collect(Collectors.joining(", "));
      Violation.check(reported.equals(expected), "n%d reports %s", id, reported);
    }
  }

  private String text(Conflict conflict) {
    String reason = conflict.reason().name().toLowerCase(Locale.ROOT).replace('_', ' ');
    return names.text(conflict.losing()) + " " + reason;
  }

  private static Stream<String> rows(String list) {
    return Stream.of(list.split(", ", -1));
  }
}
