package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.ApplyTransaction;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rows of one change set by their keys, and which of them are two halves of a changed key.
 * Confined to that change set.
 */
final class SentRows {
  private final ApplyTransaction tx;
  private final Map<Long, RowImage> sent;

  /** By the hash of the key that its row has got, the tombstone of each changed key. */
  private final Map<Long, RowImage> formerKeys;

  /** The key hashes of that map's values. */
  private final Set<Long> paired;

  SentRows(ApplyTransaction tx) {
    this.tx = tx;
    this.sent = tx.merging().scratch().map();
    this.formerKeys = tx.merging().scratch().map();
    this.paired = tx.merging().scratch().set();
  }

  /** Call once, with all rows. */
  void read(List<RowImage> rows) {
    rows.forEach(row -> sent.put(row.keyHash(), row));
    rows.forEach(this::pair);
    formerKeys.values().forEach(it -> paired.add(it.keyHash()));
  }

  Stream<RowImage> all() {
    return sent.values().stream();
  }

  @Nullable RowImage under(RowImage key) {
    return sent.get(key.keyHash());
  }

  /** The tombstone of the key that this row has left; null if it has not changed its key. */
  @Nullable RowImage formerKey(RowImage row) {
    return formerKeys.get(row.keyHash());
  }

  boolean changesKeys() {
    return !formerKeys.isEmpty();
  }

  /** A row can have changed its key several times, and another row can have got its former key. */
  private void pair(RowImage first) {
    RowImage last = first.edit().replaces() ? next(first) : null;
    for (int steps = sent.size(); last != null && last.tombstone() && steps > 0; steps--) {
      last = last.edit().replaces() ? null : next(last);
    }
    if (last != null && !last.tombstone()) {
      formerKeys.putIfAbsent(last.keyHash(), delete(first));
    }
  }

  boolean isPaired(RowImage row) {
    return row.tombstone() && hasLeft(row);
  }

  /** Whether the change set gives another key to the row that had this one. */
  boolean hasLeft(RowImage key) {
    return paired.contains(key.keyHash());
  }

  boolean isInsert(RowImage row) {
    return !row.tombstone()
        && (row.edit().kind() == Edit.Kind.INSERT || formerKeys.containsKey(row.keyHash()));
  }

  /** The part of an image by which the former row leaves its key. */
  static RowImage delete(RowImage row) {
    return row.tombstone() ? row : row.keyOnly().edited(Edit.DELETE, row.over());
  }

  @Nullable RowImage next(RowImage row) {
    return row.edit().newKey().isEmpty()
        ? null
        : sent.get(tx.under(row, row.edit().newKey()).keyHash());
  }
}
