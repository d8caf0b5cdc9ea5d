package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.codec.Slicer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The newest changes of references and of keys, which the writer window does not tell from other
 * writes. With them this node repairs an orphan as soon as it arises. Nothing is stored: the later
 * of the two writers repairs it, too. Confined to the applier thread.
 */
final class RecentMoves {
  private static final int MOST_ROWS = 10_000;
  private static final int MOST_BYTES = 256;

  private final Map<Long, Move> moves = new LinkedHashMap<>();

  /**
   * @param outline has the key and the edit
   */
  record Move(RowImage outline, long position, long file) {}

  /**
   * @param row a patch of only the groups that have references, or a tombstone with a new key
   */
  void add(RowImage row, long position, long file) {
    RowImage outline = row.keyOnly().edited(row.edit(), false);
    moves.remove(row.keyHash());
    if (Slicer.rawBytes(outline) <= MOST_BYTES) {
      moves.put(row.keyHash(), new Move(outline, position, file));
    }
    if (moves.size() > MOST_ROWS) {
      moves.remove(moves.keySet().iterator().next());
    }
  }

  private Optional<Move> of(RowImage row) {
    return Optional.ofNullable(moves.get(row.keyHash()))
        .filter(move -> move.outline().shape().equals(row.shape()));
  }

  /** The row before a change of its references that a file at this position had not seen. */
  Optional<RowImage> before(RowImage row, long base, long file) {
    return of(row)
        .filter(move -> move.position() > base && move.file() != file)
        .map(move -> RowPatches.before(row.edited(move.outline().edit(), false)));
  }

  /** The change that has given the row under this key another key. */
  Optional<Move> keyChange(RowImage row) {
    return of(row).filter(move -> !move.outline().edit().newKey().isEmpty());
  }
}
