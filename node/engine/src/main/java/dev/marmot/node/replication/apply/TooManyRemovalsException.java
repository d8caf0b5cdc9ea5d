package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.Conflict;
import java.util.List;

/** Rolls back a step that would remove more rows than allowed. */
public final class TooManyRemovalsException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient List<Conflict> rows;

  /**
   * @param rows at least one, all at one position
   */
  public TooManyRemovalsException(List<Conflict> rows) {
    super("%d rows would be removed at position %d".formatted(rows.size(), rows.get(0).position()));
    this.rows = List.copyOf(rows);
  }

  /** The conflict log entries that the step would have made. */
  public List<Conflict> rows() {
    return rows;
  }

  /** The position of the step in the order log. */
  public long position() {
    return rows.get(0).position();
  }
}
