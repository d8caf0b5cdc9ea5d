package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ForeignKeyChecks;
import dev.marmot.sqlite.RowImage;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds a row's new key where a restart or a snapshot has kept it from {@link RecentMoves}. The
 * writer window has only its hash, so this reads all keys of the table, once. Confined to one
 * change set or snapshot.
 */
final class StoredKeyChanges {
  private final WriterWindow window;
  private final ForeignKeyChecks checks;
  private final long base;
  private final Map<String, Map<Long, RowImage>> keysByTable = new HashMap<>();
  private @Nullable Map<Long, Long> changes;
  private @Nullable Set<Long> left;
  private final Map<Long, Long> formerKeys = new HashMap<>();

  /**
   * @param base only changes after this position count
   */
  StoredKeyChanges(WriterWindow window, ForeignKeyChecks checks, long base) {
    this.window = window;
    this.checks = checks;
    this.base = base;
  }

  private Map<Long, Long> changes() {
    if (changes == null) {
      changes = window.keyChangesAfter(base);
      changes.forEach((from, to) -> formerKeys.put(to, from));
    }
    return changes;
  }

  boolean any() {
    return !changes().isEmpty();
  }

  boolean wasChanged(RowImage key) {
    return changes().containsKey(key.keyHash());
  }

  /** Whether a row has left this key lately, so that a row under it may have returned. */
  boolean wasLeft(RowImage key) {
    if (left == null) {
      left = window.formerKeys();
    }
    return left.contains(key.keyHash());
  }

  boolean isNewKey(RowImage key) {
    return any() && formerKeys.containsKey(key.keyHash());
  }

  /** A tombstone under the key that the row has in a file which lacks those changes. */
  Optional<RowImage> predecessor(RowImage key) {
    return isNewKey(key) ? follow(key, formerKeys) : Optional.empty();
  }

  /** A tombstone under the key that the row has in this file now. */
  Optional<RowImage> successor(RowImage gone) {
    return wasChanged(gone) ? follow(gone, changes()) : Optional.empty();
  }

  /** An instance follows the changes in one direction only. */
  private Optional<RowImage> follow(RowImage gone, Map<Long, Long> all) {
    Map<Long, RowImage> keys =
        keysByTable.computeIfAbsent(
            gone.table(), table -> checks.keysWithHashes(table, Set.copyOf(all.values())));
    Long hash = all.get(gone.keyHash());
    for (int i = 0; i < all.size() && all.containsKey(hash); i++) {
      hash = all.get(hash);
    }
    return Optional.ofNullable(keys.get(hash));
  }
}
