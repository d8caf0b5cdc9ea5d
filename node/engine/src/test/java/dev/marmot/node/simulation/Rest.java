package dev.marmot.node.simulation;

import dev.marmot.sqlite.Conflict;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** What must hold when nobody has anything left to do. Stateless. */
final class Rest {
  private Rest() {}

  /**
   * Compares the files, and looks at the fate of every write.
   *
   * @param nodes those that are here; the others never came back
   */
  static void check(World world, List<SimulatedNode> nodes) {
    MemoryFile first = nodes.get(0).disk.current();
    for (SimulatedNode node : nodes) {
      MemoryFile file = node.disk.current();
      Violation.check(
          file.rows.equals(first.rows),
          "n%d and n%d differ at rest: %s and %s",
          node.id,
          nodes.get(0).id,
          Trace.rows(file.rows.values()),
          Trace.rows(first.rows.values()));
    }
    Map<Integer, List<Conflict>> conflicts = new HashMap<>();
    nodes.forEach(node -> conflicts.put(node.id, node.disk.current().conflicts()));
    world.conflicts().checkRest(conflicts);
    world
        .ledger()
        .checkFates(
            first.rows,
            nodes.stream().map(node -> node.disk.current().conflictTokens()).toList(),
            world.nodes().stream()
                .filter(node -> !nodes.contains(node))
                .map(node -> node.id)
                .collect(Collectors.toSet()));
  }
}
