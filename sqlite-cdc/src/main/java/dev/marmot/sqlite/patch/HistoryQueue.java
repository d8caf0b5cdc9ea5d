package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.KeyHashMap;
import java.util.Comparator;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Histories by key hash, in the order of their newest change log rows. They link each other, which
 * saves two objects for each key. Guarded by the lock of {@link BeforeImages}.
 */
final class HistoryQueue {
  private KeyHashMap<KeyHistory> byKey = new KeyHashMap<>();
  private @Nullable KeyHistory first;
  private @Nullable KeyHistory last;

  /** A capture asks for the keys in this order, and the map of a bulk update is in no cache. */
  private @Nullable KeyHistory expected;

  @Nullable KeyHistory get(long keyHash) {
    KeyHistory found =
        expected != null && expected.keyHash() == keyHash ? expected : byKey.get(keyHash);
    expected = found == null ? expected : found.later;
    return found;
  }

  /** Its key has none yet. */
  void add(KeyHistory history) {
    byKey.put(history.keyHash(), history);
    link(history);
  }

  void moveToEnd(KeyHistory history) {
    unlink(history);
    link(history);
  }

  /** Returns the bytes of the key's history; 0 if it had none. */
  long remove(long keyHash) {
    KeyHistory history = byKey.get(keyHash);
    if (history == null) {
      return 0;
    }
    expected = null;
    unlink(history);
    byKey.remove(keyHash, history);
    return history.bytes();
  }

  /** Restores the order after histories were added for older change log rows. */
  void sort() {
    stream().sorted(Comparator.comparingLong(KeyHistory::newest)).toList().forEach(this::moveToEnd);
  }

  /** Removes those whose newest change log row is not behind this one; returns their bytes. */
  long removeUpTo(long seq) {
    expected = null;
    long bytes = 0;
    boolean all = last != null && last.newest() <= seq;
    for (KeyHistory oldest = first; oldest != null && oldest.newest() <= seq; oldest = first) {
      bytes += oldest.bytes();
      unlink(oldest);
      if (!all) {
        byKey.remove(oldest.keyHash(), oldest);
      }
    }
    if (all) {
      byKey = new KeyHashMap<>(); // gives the table of a large map back
    }
    return bytes;
  }

  Stream<KeyHistory> stream() {
    return Stream.iterate(first, Objects::nonNull, history -> history.later);
  }

  private void link(KeyHistory history) {
    history.earlier = last;
    if (last == null) {
      first = history;
    } else {
      last.later = history;
    }
    last = history;
  }

  private void unlink(KeyHistory history) {
    if (history.earlier == null) {
      first = history.later;
    } else {
      history.earlier.later = history.later;
    }
    if (history.later == null) {
      last = history.earlier;
    } else {
      history.later.earlier = history.earlier;
    }
    history.earlier = null;
    history.later = null;
  }
}
