package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.codec.Slicer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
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

  /** The changes of keys, by the hashes of the new ones. */
  private final Map<Long, Move> arrivals = new LinkedHashMap<>();

  /** Puts back the committed moves that the open transaction has replaced. */
  private final List<Runnable> replaced = new ArrayList<>();

  private long committed = -1;

  /**
   * @param outline has the key and the edit
   */
  record Move(RowImage outline, long position, long file) {}

  /**
   * @param row a patch of only the groups that have references
   */
  void add(RowImage row, long position, long file) {
    put(moves, row.keyHash(), new Move(row.keyOnly().edited(row.edit(), false), position, file));
  }

  /** The same for a tombstone, with the hash of its new key. */
  void add(RowImage row, long newKeyHash, long position, long file) {
    add(row, position, file);
    put(arrivals, newKeyHash, new Move(row.keyOnly().edited(row.edit(), false), position, file));
  }

  private void put(Map<Long, Move> newest, long keyHash, Move move) {
    remove(newest, keyHash);
    if (Slicer.rawBytes(move.outline()) <= MOST_BYTES) {
      newest.put(keyHash, move);
    }
    if (newest.size() > MOST_ROWS) {
      remove(newest, newest.keySet().iterator().next());
    }
  }

  private void remove(Map<Long, Move> newest, long keyHash) {
    Move former = newest.remove(keyHash);
    if (former != null && former.position() <= committed) {
      replaced.add(() -> newest.put(keyHash, former));
    }
  }

  /** A transaction begins with the entries after this position. */
  void begin(long position) {
    committed = position;
    replaced.clear();
  }

  /** Forgets what that transaction has added, since it will be applied again. */
  void rollBack() {
    moves.values().removeIf(move -> move.position() > committed);
    arrivals.values().removeIf(move -> move.position() > committed);
    replaced.forEach(Runnable::run);
    replaced.clear();
  }

  /** The change that has given a row this key. */
  Optional<Move> arrival(RowImage row) {
    return Optional.ofNullable(arrivals.get(row.keyHash()));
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
