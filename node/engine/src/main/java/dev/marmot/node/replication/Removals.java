package dev.marmot.node.replication;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import java.util.List;
import java.util.TreeMap;

/**
 * The rows of the step before which the {@link CircuitBreaker} has stopped. Immutable.
 *
 * @param position of the change set or snapshot in the order log
 */
public record Removals(long position, List<Conflict> rows) {
  public Removals {
    rows = List.copyOf(rows);
  }

  /** How many rows of which table would go, and why. */
  public String summary() {
    return rows.stream()
        .collect(groupingBy(Removals::cause, TreeMap::new, counting()))
        .entrySet()
        .stream()
        .map(group -> group.getValue() + " " + group.getKey())
        .collect(joining(", "));
  }

  private static String cause(Conflict row) {
    return "of table %s (%s)"
        .formatted(
            row.losing().table(),
            row.reason() == Reason.DISPLACED
                ? "another row has the same value in a UNIQUE column"
                : "written concurrently with a schema change that refuses them");
  }

  /** The same with the operator's choices. */
  public String advice() {
    return "stopped before position %d, which would remove %d rows, more than --max-removed-rows: %s; list them with `marmot removals`, then either run `marmot removals accept %d` to move them to the conflict log, or correct them in this node's file and run `marmot removals retry`"
        .formatted(position, rows.size(), summary(), position);
  }
}
