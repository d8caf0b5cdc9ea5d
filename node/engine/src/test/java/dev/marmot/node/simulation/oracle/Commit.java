package dev.marmot.node.simulation.oracle;

import java.util.Optional;
import java.util.Set;

/**
 * A transaction that an application has committed.
 *
 * @param token its row in the journal
 * @param sql names rows by their tokens, so that it can run on any file
 * @param rows the tokens of the rows that it names or cascades to
 * @param values the unique values and tokens that it introduces
 * @param altered the table whose declaration it changes
 */
public record Commit(
    String token,
    int node,
    Workload workload,
    Set<Action> actions,
    String sql,
    Set<String> rows,
    Set<String> values,
    Optional<String> altered) {
  /** What a transaction does. */
  enum Action {
    INSERT,
    BULK_INSERT,
    UPDATE,
    DELETE,
    MOVE,
    CHANGE_KEY,
    CHANGE_SCHEMA,
    REBUILD
  }

  boolean inserts() {
    return actions.contains(Action.INSERT) || actions.contains(Action.BULK_INSERT);
  }

  String journalEntry() {
    return "INSERT INTO journal VALUES('" + token + "')";
  }

  /** The rows of one bulk statement have the tokens {@code BATCH.1}, {@code BATCH.2} and so on. */
  static String batch(String row) {
    int dot = row.indexOf('.');
    return dot < 0 ? row : row.substring(0, dot);
  }

  boolean names(String row) {
    return rows.contains(batch(row));
  }

  @Override
  public String toString() {
    return "n%d commits %s: %s".formatted(node, token, sql);
  }
}
