package dev.marmot.node.simulation;

import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Does and checks what a script says. Confined to one thread. */
final class ScriptPlayer {
  private final Scenario nodes;

  /** The row of each token, such as "a 1". */
  private final NavigableMap<Long, String> written = new TreeMap<>();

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
      List<LocalWrite> writes =
          nodes.application(id).transact(each.stream().map(ScriptPlayer::key).toList(), false);
      for (int i = 0; i < each.size(); i++) {
        written.put(writes.get(i).token, each.get(i));
      }
    }
  }

  void delete(String node, String key) {
    ids(node).forEach(id -> nodes.application(id).transact(List.of(key(key)), true));
  }

  /** A record comes to the order log once more, or first by another way. */
  void repeat(String row) {
    nodes.proposeRecord(
        written.descendingMap().entrySet().stream()
            .filter(write -> write.getValue().equals(row))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException("no node has written " + row))
            .getKey());
  }

  void hasSnapshot(String node, boolean whole) {
    for (int id : ids(node)) {
      Violation.check(
          nodes.donates(id) == whole, "n%d has %s snapshot", id, whole ? "no whole" : "a whole");
    }
  }

  /** Somebody who never opened an epoch sends a row. */
  void intrude(String row) {
    long token = -1L - written.size();
    written.put(token, row);
    nodes.intrude(OpaqueRows.image(key(row), token));
  }

  void shows(String node, String rows) {
    String expected = rows(rows).sorted().collect(Collectors.joining(", "));
    for (int id : ids(node)) {
      Collection<Long> tokens = nodes.file(id).rows.values();
      String shown =
          tokens.isEmpty()
              ? "nothing"
              : tokens.stream().map(written::get).collect(Collectors.joining(", "));
      Violation.check(shown.equals(expected), "n%d shows %s", id, shown);
    }
  }

  private static int key(String row) {
    return row.charAt(0) - 'a';
  }

  private static Stream<String> rows(String list) {
    return Stream.of(list.split(", ", -1));
  }
}
