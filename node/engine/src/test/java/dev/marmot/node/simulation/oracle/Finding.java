package dev.marmot.node.simulation.oracle;

import java.util.List;

/**
 * One way in which the cluster differs from a plain file, or breaks another rule of the oracle.
 *
 * @param table empty if it concerns no single table
 * @param row its token; empty if it concerns no single row
 */
public record Finding(Kind kind, String table, String row, String detail) {
  /** The rule that is broken. */
  public enum Kind {
    UNEQUAL_NODES,
    /** Rows are still shadowed, deferred or rejected although the cluster is idle. */
    LEFTOVER,
    INTEGRITY_CHECK,
    FOREIGN_KEY_CHECK,
    LOST_COMMIT,
    WRONG_SCHEMA,
    /** A row is gone, and is in the conflict log. */
    REMOVED_ROW,
    /** The same, but it is nowhere. */
    MISSING_ROW,
    EXTRA_ROW,
    WRONG_COUNTER,
    /** A column has another value, and the right one is in the conflict log. */
    OVERWRITTEN_VALUE,
    /** The same, but the right value is nowhere. */
    WRONG_VALUE,
    /** A row does not have the key that its application was told. */
    CHANGED_KEY,
    UNLOGGED_LOSS,
    /** An update was sent as a whole row for no reason that the manual states. */
    SENT_WHOLE,
    /** A reader saw a part of a transaction. */
    TORN_TRANSACTION
  }

  boolean is(Kind... kinds) {
    return List.of(kinds).contains(kind);
  }

  @Override
  public String toString() {
    return (kind + " " + table + " " + row).strip() + ": " + detail;
  }
}
