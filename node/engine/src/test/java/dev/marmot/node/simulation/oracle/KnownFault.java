package dev.marmot.node.simulation.oracle;

import dev.marmot.node.simulation.oracle.Commit.Action;
import dev.marmot.node.simulation.oracle.Finding.Kind;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The expected failures: ways in which Marmot is known to differ from a plain file. The oracle
 * reports them like any other finding; this list only keeps them from failing a run. Each is
 * limited to the rows and circumstances that cause it. Delete a constant when its fault is fixed.
 */
public enum KnownFault {
  /** A primary sends whole rows, which overwrite other nodes' columns around a switch. */
  STATED_FALLBACK {
    @Override
    boolean explains(Finding finding, Round round) {
      return (finding.is(Kind.OVERWRITTEN_VALUE)
              || (finding.is(Kind.WRONG_COUNTER) && round.losesIncrements()))
          && round.writers(finding.row()).count() > 1
          && round
              .writers(finding.row())
              .anyMatch(
                  node ->
                      round.hasStatedCause(
                          new Round.WholeUpdate(node, finding.table(), finding.row())));
    }
  },

  /**
   * Until its triggers are back, a rebuilt table takes other nodes' keys, and gives the key of a
   * deleted row to a new one. Concurrent writes of the deleted row then reach the new one.
   */
  REBUILT_TABLE_LEAVES_ITS_BLOCK {
    @Override
    boolean explains(Finding finding, Round round) {
      return (finding.is(Kind.CHANGED_KEY)
              || (finding.is(
                      Kind.WRONG_VALUE, Kind.WRONG_COUNTER, Kind.MISSING_ROW, Kind.REMOVED_ROW)
                  && round.reusesKey(finding.table(), finding.row())))
          && round.did(Action.INSERT, finding.row())
          && round.commits.stream()
              .anyMatch(
                  it ->
                      it.actions().contains(Action.REBUILD)
                          && it.altered().equals(Optional.of(finding.table())));
    }
  };

  /** Begins the name of each count of expected failures. */
  public static final String EVENT = "expected failure: ";

  abstract boolean explains(Finding finding, Round round);

  static Optional<KnownFault> explaining(Finding finding, Round round) {
    return Stream.of(values()).filter(it -> it.explains(finding, round)).findFirst();
  }

  /** The name under which the rounds with such a finding are counted. */
  public String event(Kind kind) {
    return EVENT + this + ", " + kind;
  }
}
