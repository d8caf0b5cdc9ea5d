package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.StoredWriters;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.file.bookkeeping.WriterIndex;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The writers behind the {@link WriterWindow}, and how far back they are kept
 * (docs/internals/merging.md#watermarks). Confined to the applier thread.
 *
 * <p>The <i>recent</i> writers have the newest {@link ProtocolRules#windowKeys} keys, and are in
 * memory. Older ones stay in the file while a watermark needs them. Both limits are a function of
 * the order log, and follow again from the stored writers.
 */
public final class WriterLog {
  /** Positions without a lookup among the older writers, after which those leave the heap. */
  private static final int IDLE_POSITIONS = 1_000;

  /** Writers that are no longer recent leave the list when they are this fraction of a window. */
  private static final int SLACK_DIVISOR = 8;

  private final ProtocolRules rules;
  private final StoredWriters stored;

  /** All writers from {@link #listedFrom} on, among them those of the open transaction. */
  private final List<WriterEntry> listed = new ArrayList<>();

  private long listedFrom;

  /**
   * Keys are looked up only where writers did not see each other, so they are indexed only then.
   */
  private @Nullable WriterIndex index;

  /** How many of the listed writers the index has. */
  private int indexed;

  private long olderUsedAt = -IDLE_POSITIONS;
  private State now = new State();
  private @Nullable State marked;

  /** What a transaction changes, apart from adding to the list. */
  private static final class State {
    long position;
    long start;
    long recentStart;
    long olderKeys;
    long recentKeys;

    /** The listed writers that are not recent, and their keys. */
    int excess;

    long excessKeys;
    int size;
    @Nullable WriterEntry last;

    /** Position of the newest writer that is of another file than the last one. */
    long beforeLast = -1;

    long lastRow = -1;

    /** By origin. None lies more than one position before the start. Never changed in place. */
    Map<Integer, Long> watermarks = Map.of();

    State copy() {
      State copy = new State();
      copy.position = position;
      copy.start = start;
      copy.recentStart = recentStart;
      copy.olderKeys = olderKeys;
      copy.recentKeys = recentKeys;
      copy.excess = excess;
      copy.excessKeys = excessKeys;
      copy.size = size;
      copy.last = last;
      copy.beforeLast = beforeLast;
      copy.lastRow = lastRow;
      copy.watermarks = watermarks;
      return copy;
    }
  }

  /** Reads the writers of a file in this state. */
  public WriterLog(ProtocolRules rules, StoredWriters stored, ReplicaState state) {
    this.rules = rules;
    this.stored = stored;
    beginAt(state.windowStart());
    stored.forEach(
        state.windowStart(),
        Long.MAX_VALUE,
        entry -> {
          add(entry);
          age(entry.position());
          committed();
        });
    age(state.position());
    committed();
  }

  private void beginAt(long start) {
    now = new State();
    now.start = start;
    now.recentStart = start;
    listedFrom = start;
  }

  /** The recent writers. */
  public WriterWindow window() {
    return new WriterWindow(this, Long.MAX_VALUE);
  }

  /** Positions from this one on are kept. */
  public long start() {
    return now.start;
  }

  long recentStart() {
    return now.recentStart;
  }

  /** {@link WriterEntry#NO_WATERMARK} if the origin has none, or the window has passed it. */
  public long watermark(int origin) {
    return now.watermarks.getOrDefault(origin, WriterEntry.NO_WATERMARK);
  }

  /** The position of the newest writer that is not this file; -1 if none is known. */
  long lastOfOthers(int origin, long file) {
    WriterEntry last = now.last;
    return last == null || last.isOf(origin, file) ? now.beforeLast : last.position();
  }

  /** The position from which on no row was written, as far as that is remembered. */
  long afterLastRow() {
    return Math.max(now.lastRow + 1, now.start);
  }

  /** Whether all that is behind a position is still recent when so many keys are added. */
  boolean keepsBehind(long position, int added) {
    long behind = added;
    for (int i = listed.size() - 1; i >= now.excess && listed.get(i).position() > position; i--) {
      behind += listed.get(i).keyHashes().length;
    }
    return now.recentStart <= position + 1 && behind <= rules.windowKeys();
  }

  /** See {@link WriterIndex#find}. */
  @Nullable WriterEntry find(long keyHash, long from, Predicate<WriterEntry> wanted) {
    WriterIndex keys = index;
    if (keys == null) {
      keys = new WriterIndex(stored, listedFrom);
      index = keys;
      indexed = 0;
    }
    if (indexed < listed.size()) {
      keys.addNewer(listed, indexed);
      indexed = listed.size();
    }
    if (from < listedFrom) {
      olderUsedAt = now.position;
    }
    return keys.find(keyHash, from, wanted);
  }

  /** Adds a writer or a watermark. Those at one position are added in the order of the entry. */
  public void add(WriterEntry entry) {
    if (entry.isWatermark()) {
      Map<Integer, Long> watermarks = new HashMap<>(now.watermarks);
      watermarks.put(entry.origin(), entry.watermark());
      keepWatermarks(watermarks, now.start - 1);
      return;
    }
    WriterEntry last = now.last;
    if (last != null && !last.isOf(entry.origin(), entry.file())) {
      now.beforeLast = last.position();
    }
    now.last = entry;
    now.lastRow = entry.keyHashes().length > 0 ? entry.position() : now.lastRow;
    now.recentKeys += entry.keyHashes().length;
    listed.add(entry);
    now.size = listed.size();
  }

  private void keepWatermarks(Map<Integer, Long> watermarks, long oldest) {
    watermarks.values().removeIf(it -> it < oldest || it == WriterEntry.NO_WATERMARK);
    now.watermarks = watermarks;
  }

  /** An entry of the order log has ended: forgets the positions that no origin needs. */
  public void trim(long position) {
    age(position);
    while (now.start < now.recentStart) {
      long needed = now.recentStart;
      if (rules.keep(Rule.WATERMARKS_HOLD_THE_WINDOW)) {
        for (long watermark : now.watermarks.values()) {
          needed = Math.min(needed, watermark + 1);
        }
      }
      forgetBefore(needed);
      if (now.olderKeys + now.recentKeys <= rules.maxWindowKeys() || needed == now.recentStart) {
        return;
      }
      keepWatermarks(new HashMap<>(now.watermarks), needed); // without the oldest
    }
  }

  /** The oldest positions beyond the capacity are no longer recent, except for this one. */
  private void age(long position) {
    now.position = position;
    while (now.excess < listed.size()) {
      WriterEntry oldest = listed.get(now.excess);
      if (oldest.position() >= now.recentStart
          && (now.recentKeys <= rules.windowKeys() || oldest.position() >= position)) {
        return;
      }
      int keys = oldest.keyHashes().length;
      now.recentKeys -= keys;
      now.olderKeys += keys;
      now.excessKeys += keys;
      now.excess++;
      now.recentStart = oldest.position() + 1;
    }
  }

  private void forgetBefore(long start) {
    long from = now.start;
    if (start == now.recentStart) {
      now.olderKeys = 0;
    } else if (start > from) {
      if (from < listedFrom) {
        stored.forEach(
            from, Math.min(start, listedFrom), it -> now.olderKeys -= it.keyHashes().length);
      }
      for (int i = 0; i < now.excess && listed.get(i).position() < start; i++) {
        now.olderKeys -= listed.get(i).position() < from ? 0 : listed.get(i).keyHashes().length;
      }
    }
    now.start = start;
  }

  /** Forgets all positions up to this one, and all watermarks. */
  public void forgetThrough(long position) {
    marked = null;
    index = null;
    listed.clear();
    beginAt(position + 1);
  }

  /** A transaction begins that may be rolled back. */
  public void mark() {
    marked = now.copy();
  }

  /**
   * Returns to the {@link #mark}; false if that is not possible, so that this must be discarded.
   */
  public boolean rollBack() {
    State before = marked;
    marked = null;
    if (before == null) {
      return false;
    }
    now = before;
    listed.subList(before.size, listed.size()).clear();
    if (index != null && indexed > before.size) {
      indexed -= index.removeNewest(indexed - before.size);
    }
    return true;
  }

  /** All writers so far are stored, so those that are not recent can leave the heap. */
  public void committed() {
    marked = null;
    if (now.excessKeys > rules.windowKeys() / SLACK_DIVISOR) {
      listed.subList(0, now.excess).clear();
      listedFrom = now.recentStart;
      indexed -= now.excess;
      index = indexed < 0 ? null : index;
      now.size = listed.size();
      now.excess = 0;
      now.excessKeys = 0;
    }
    if (index != null) {
      boolean used = now.position - olderUsedAt < IDLE_POSITIONS;
      index.release(used ? Math.min(now.start, listedFrom) : listedFrom);
    }
  }
}
