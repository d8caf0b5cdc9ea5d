package dev.marmot.node.simulation;

import java.util.List;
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
          file.rows,
          first.rows);
    }
    world
        .ledger()
        .checkFates(
            first.rows,
            world.nodes().stream()
                .filter(node -> !nodes.contains(node))
                .map(node -> node.id)
                .collect(Collectors.toSet()));
  }
}
