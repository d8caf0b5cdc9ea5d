package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.KeyReference.NewKeys;
import dev.marmot.sqlite.Placed;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.apply.ApplyTransaction;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Gathers the rows of the parts that are decided as one change set. Confined to that change set.
 */
final class JoinedRows {
  private final ApplyTransaction tx;
  private final ProtocolRules rules;
  private final int origin;
  private final long position;
  private final List<RowImage> rows;
  private final Map<Long, Integer> indexes;

  /** So many rows came before the last part that has renumbered one. */
  private int beforeMoves;

  JoinedRows(ApplyTransaction tx, ProtocolRules rules, int origin, long position) {
    this.tx = tx;
    this.rules = rules;
    this.origin = origin;
    this.position = position;
    this.rows = tx.merging().scratch().rows();
    this.indexes = tx.merging().scratch().map();
  }

  /** The parts of two captures can repeat a key. */
  void add(Placed part) {
    beforeMoves = part.moved().isEmpty() ? beforeMoves : rows.size();
    for (RowImage row : part.changes().rows()) {
      Integer earlier = indexes.putIfAbsent(row.keyHash(), rows.size());
      if (earlier == null) {
        rows.add(row);
      } else if (!row.edit().isPatch() || !row.edit().former().isEmpty()) {
        rows.set(earlier, row);
      }
    }
  }

  /** A child follows its renumbered parent, even if that came in a later part. */
  List<RowImage> all() {
    NewKeys moved =
        (table, key) ->
            tx.moveOf(origin, table, key).stream()
                .filter(it -> it.position() == position)
                .mapToLong(RowMove::to)
                .findFirst();
    for (int i = 0; i < beforeMoves; i++) {
      rows.set(i, RowidRules.follow(tx, rules, rows.get(i), moved, (_, _) -> OptionalLong.empty()));
    }
    return rows;
  }
}
