package dev.marmot.node.simulation;

import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.node.simulation.OrderReference.Accepted;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ReplicaState;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Compares a file after each transaction of its state machine with what the order log says.
 * Confined to the simulation's thread.
 */
final class StateChecker {
  private final OrderReference reference;
  private final Coverage coverage;
  private boolean awake = true;

  StateChecker(OrderReference reference, Coverage coverage) {
    this.reference = reference;
    this.coverage = coverage;
  }

  /** Checks nothing from now on: somebody wants to see what users would see. */
  void sleep() {
    awake = false;
  }

  /** A node has applied entries: each accepted record once, with all its rows, in order. */
  void applied(int node, MemoryFile before, MemoryFile after, List<Plan.Entry> entries) {
    if (!awake) {
      return;
    }
    checkMove(node, before, after);
    List<Accepted> applied = new ArrayList<>();
    for (Plan.Entry entry : entries) {
      for (Action action : entry.actions()) {
        Optional<ChangeSet> changes =
            action instanceof Action.Fire fire ? Optional.of(fire.changes()) : action.written();
        changes.ifPresent(it -> applied.add(Accepted.of(entry.index(), it.id(), it.rows())));
      }
    }
    List<Accepted> expected =
        LongStream.rangeClosed(before.position + 1, after.position)
            .boxed()
            .flatMap(at -> reference.at(at).accepted().stream())
            .toList();
    Violation.check(
        applied.equals(expected),
        "n%d from %d to %d applied %s, the order log says %s",
        node,
        before.position,
        after.position,
        applied,
        expected);
    coverage.count(Event.APPLY_TRANSACTIONS);
    coverage.count(Event.BATCHES, after.position > before.position + 1 ? 1 : 0);
    coverage.count(Event.OWN_ECHOES, after.settledSeq > before.settledSeq ? 1 : 0);
  }

  /** A node has installed a snapshot. */
  void installed(int node, MemoryFile before, MemoryFile after) {
    if (awake) {
      checkMove(node, before, after);
    }
  }

  private void checkMove(int node, MemoryFile before, MemoryFile after) {
    Trace.print(
        "  n%d stands at %d: %s, pending %s", node, after.position, after.rows, after.pending());
    Violation.check(
        after.position > before.position,
        "the position of n%d goes from %d to %d",
        node,
        before.position,
        after.position);
    check(node, after.state(), after);
    if (after.settledSeq > before.settledSeq) {
      for (LocalWrite write : WriteLedger.coveredBy(after, after.settledSeq)) {
        Violation.check(write.covered, "n%d takes %s for sent, and it never was", node, write);
      }
    }
  }

  /**
   * A node says that it stands at a position that its file does not know yet: what the application
   * sees must be what the order log says there.
   */
  void stands(int node, MemoryFile file, ReplicaState decided) {
    if (awake && decided.position() != file.position) {
      check(node, decided, file);
      coverage.count(Event.ECHOES_IN_MEMORY);
    }
  }

  /** A snapshot is whole: it equals every node at its position, in all keys. */
  void donated(int node, MemoryFile file) {
    if (awake) {
      Violation.check(file.pending().isEmpty(), "something is pending in a snapshot of n%d", node);
      check(node, file.state(), file);
    }
  }

  private void check(int node, ReplicaState state, MemoryFile file) {
    OrderReference.Snapshot expected = reference.at(state.position());
    Violation.check(
        state.last().equals(expected.last()) && state.minEpoch().equals(expected.minEpoch()),
        "n%d at %d has applied %s in epochs %s, the order log says %s in %s",
        node,
        state.position(),
        state.last(),
        state.minEpoch(),
        expected.last(),
        expected.minEpoch());
    Set<Integer> pending = file.pending(state.newestOwnSeq());
    for (int key = 0; key < OpaqueRows.KEYS; key++) {
      Violation.check(
          pending.contains(key) || Objects.equals(file.rows.get(key), expected.rows().get(key)),
          "n%d at %d has %s, but for key %d the order log says %s",
          node,
          state.position(),
          file.rows,
          key,
          expected.rows());
    }
  }
}
