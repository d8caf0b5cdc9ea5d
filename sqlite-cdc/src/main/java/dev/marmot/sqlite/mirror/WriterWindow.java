package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ForgottenRange;
import dev.marmot.sqlite.KeyHashMap;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.install.InstallTransaction.Since;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Who wrote which key last, over the newest positions: tells whether a write had seen the row that
 * it replaces. Bounded by the number of keys; what falls out is decided by the order log alone, so
 * the window is the same on every node. Confined to the applier thread.
 *
 * <p>Keys are looked up only where writers did not see each other, so records are sorted in by
 * their keys only then.
 */
public final class WriterWindow {
  /** Beyond so many steps, reading the window again is not much slower than undoing them. */
  private static final int MOST_UNDONE = 4_096;

  private final int capacity;
  private final Deque<WriterEntry> entries = new ArrayDeque<>();
  private KeyHashMap<WriterEntry> newest = new KeyHashMap<>();

  /** Of a key that was patched last, the writer before the patches of that file. */
  private KeyHashMap<WriterEntry> beforePatches = new KeyHashMap<>();

  /** The last patch of each key that has set every column. */
  private KeyHashMap<WriterEntry> fullPatches = new KeyHashMap<>();

  /** The last write of each key that was not known to be an update. */
  private KeyHashMap<WriterEntry> replacers = new KeyHashMap<>();

  /** The newest of the entries, whose keys are not in the map yet. */
  private final Deque<WriterEntry> unsorted = new ArrayDeque<>();

  private long start;
  private int keys;

  /** Position of the newest record that is of another file than the last one. */
  private long beforeLastWriter = -1;

  /** What undoes the steps since {@link #mark}, newest first; null if they cannot be undone. */
  private @Nullable Deque<Runnable> undo;

  public WriterWindow(int capacity, List<WriterEntry> stored, long start) {

    this.capacity = capacity;
    this.start = start;
    stored.forEach(this::insert);
  }

  /** The record that wrote the key last; null when it is unknown. */
  public @Nullable WriterEntry lastWriter(long keyHash) {
    sort();
    return newest.get(keyHash);
  }

  /** The same without the patches of one file, which leave the writes before them in the row. */
  public @Nullable WriterEntry lastWriter(long keyHash, int origin, long file) {
    WriterEntry last = lastWriter(keyHash);
    return last != null && last.sort().isPatch() && isOf(last, origin, file)
        ? beforePatches.get(keyHash)
        : last;
  }

  /** Whether a patch of one file has set every column since any other write of the key. */
  boolean hasPatchedAll(long keyHash, int origin, long file) {
    WriterEntry other = lastWriter(keyHash, origin, file);
    WriterEntry patch = fullPatches.get(keyHash);
    return patch != null
        && isOf(patch, origin, file)
        && (other == null || other.position() < patch.position());
  }

  /**
   * The last write that may have replaced the row, if it is another file's and comes after a
   * position, and this file has not {@linkplain #joined joined} that row since.
   */
  public @Nullable WriterEntry unseenReplacer(long keyHash, long base, int origin, long file) {
    sort();
    WriterEntry last = replacers.get(keyHash);
    if (last == null || last.position() <= base || isOf(last, origin, file)) {
      return null;
    }
    WriterEntry joined = newest.get(joinedHash(keyHash, origin, file));
    return joined != null && joined.position() > last.position() ? null : last;
  }

  /** The write that stands for: the origin's row under this key is the ordered one from now on. */
  public static RowImage joined(RowImage row, ChangeSet changes) {
    return row.under(row.key(), joinedHash(row.keyHash(), changes.origin(), changes.file()));
  }

  private static long joinedHash(long keyHash, int origin, long file) {
    return ~keyHash + 31 * file + origin;
  }

  /** The position of that write if it is an insert; otherwise -1. */
  public long insertedAt(long keyHash, long base, int origin, long file) {
    WriterEntry last = unseenReplacer(keyHash, base, origin, file);
    return last != null && last.sort() == WriterEntry.Sort.INSERTED ? last.position() : -1;
  }

  /** The origin that wrote the row last; 0 if it is not known. */
  public int originOf(RowImage row) {
    WriterEntry writer = lastWriter(row.keyHash());
    return writer == null ? 0 : writer.origin();
  }

  /** The position of that write; -1 if it is not known. */
  public long positionOf(RowImage row) {
    WriterEntry writer = lastWriter(row.keyHash());
    return writer == null ? -1 : writer.position();
  }

  private void sort() {
    while (!unsorted.isEmpty()) {
      WriterEntry entry = unsorted.removeFirst();
      onRollBack(() -> unsorted.addFirst(entry));
      WriterEntry.Sort sort = entry.sort();
      if (sort == WriterEntry.Sort.UNCHANGED) {
        continue;
      }
      for (long hash : entry.keyHashes()) {
        if (sort == WriterEntry.Sort.PATCHED_ALL) {
          put(fullPatches, hash, entry);
        }
        if (sort.isPatch()) {
          WriterEntry before = lastBefore(hash, entry);
          if (before != null) {
            put(beforePatches, hash, before);
          }
        } else if (sort != WriterEntry.Sort.UPDATED_WHOLE) {
          put(replacers, hash, entry);
        }
        put(newest, hash, entry);
      }
    }
  }

  /** Null if there is none, or the patch only continues those of its file. */
  private @Nullable WriterEntry lastBefore(long hash, WriterEntry patch) {
    WriterEntry before = newest.get(hash);
    return before != null && before.sort().isPatch() && isOf(before, patch.origin(), patch.file())
        ? null
        : before;
  }

  private void put(KeyHashMap<WriterEntry> map, long hash, WriterEntry entry) {
    keepForRollBack(map, hash, entry);
    map.put(hash, entry);
  }

  /**
   * Whether what the order log has under the key was written by somebody else, and not seen by the
   * origin of the image when it captured.
   */
  public boolean isUnseen(ChangeSet changes, RowImage image, ProtocolRules rules) {
    boolean over = image.over() && rules.keep(Rule.OVER);
    if (!over && !hasUnseen(changes)) {
      return false;
    }
    WriterEntry writer = lastWriter(image.keyHash(), changes.origin(), changes.file());
    return writer == null
        ? changes.base() + 1 < start || over
        : !isOf(writer, changes.origin(), changes.file())
            && (writer.position() > changes.base() || over);
  }

  /**
   * Present where {@link #isUnseen} is true only because the window has forgotten what the origin
   * had not applied. Rows move all the same: that verdict must not depend on what a store keeps.
   */
  public Optional<ForgottenRange> forgotten(ChangeSet changes, RowImage image) {
    return image.over() || lastWriter(image.keyHash(), changes.origin(), changes.file()) != null
        ? Optional.empty()
        : Optional.of(new ForgottenRange(changes.base(), start, changes.origin(), changes.file()));
  }

  /**
   * Whether anybody else may have written any row that the origin had not applied when it captured.
   */
  public boolean hasUnseen(ChangeSet changes) {
    return hasUnseen(changes, changes.base());
  }

  private boolean hasUnseen(ChangeSet changes, long seen) {
    WriterEntry last = entries.peekLast();
    long other =
        last == null || isOf(last, changes.origin(), changes.file())
            ? beforeLastWriter
            : last.position();
    return seen + 1 < start || other > seen;
  }

  /** Whether its origin may have missed an ordered row. If not, all its rows stay as they are. */
  public boolean isContended(ChangeSet changes) {
    return hasUnseen(changes, changes.seenBySchema())
        || changes.shownOfAll() < changes.base()
        || changes.rows().stream().anyMatch(RowImage::over);
  }

  private static boolean isOf(WriterEntry entry, int origin, long file) {
    return entry.origin() == origin && entry.file() == file;
  }

  /** Whether all that is behind a position is still remembered when so many keys are added. */
  public boolean keepsBehind(long position, int added) {
    long behind = added;
    Iterator<WriterEntry> newestFirst = entries.descendingIterator();
    while (newestFirst.hasNext() && behind <= capacity) {
      WriterEntry entry = newestFirst.next();
      if (entry.position() <= position) {
        break;
      }
      behind += entry.keyHashes().length;
    }
    return start <= position + 1 && behind <= capacity;
  }

  /** By key hash, what was written after a position; the window must reach back to it. */
  public Map<Long, Since> writesAfter(long position) {
    Set<Long> existing = new HashSet<>();
    Map<Long, Since> writes = new HashMap<>();
    for (WriterEntry entry : entries) {
      WriterEntry.Sort sort = entry.sort();
      if (sort == WriterEntry.Sort.UNCHANGED) {
        continue;
      }
      for (long hash : entry.keyHashes()) {
        if (entry.position() > position) {
          // A row that is sent whole may be new.
          if (sort.isPatch()
              || (sort == WriterEntry.Sort.UPDATED_WHOLE && existing.contains(hash))) {
            writes.putIfAbsent(hash, Since.UPDATED);
          } else {
            writes.put(hash, Since.UNKNOWN);
          }
        }
        if (sort.leavesRow()) {
          existing.add(hash);
        } else {
          existing.remove(hash);
        }
      }
    }
    return writes;
  }

  /** Positions from this one on are remembered. */
  public long start() {
    return start;
  }

  /**
   * What is remembered of the rows of a change set: an entry for each sort of write, and at least
   * one.
   */
  public static List<WriterEntry> entries(
      ChangeSet changes, List<RowImage> rows, long position, int slot) {
    Map<WriterEntry.Sort, LongStream.Builder> hashes = new EnumMap<>(WriterEntry.Sort.class);
    for (RowImage row : rows) {
      hashes
          .computeIfAbsent(WriterEntry.Sort.of(row), sort -> LongStream.builder())
          .add(row.keyHash());
    }
    if (hashes.isEmpty()) {
      hashes.put(WriterEntry.Sort.OTHER, LongStream.builder());
    }
    List<WriterEntry> entries = new ArrayList<>(hashes.size());
    hashes.forEach(
        (sort, keys) ->
            entries.add(
                new WriterEntry(
                    position,
                    sort.in(slot),
                    changes.origin(),
                    changes.file(),
                    keys.build().toArray())));
    return entries;
  }

  /** Adds a record. Records at one position are added in the order of their slots. */
  public void add(WriterEntry entry) {
    insert(entry);
  }

  /** Forgets the oldest positions beyond the capacity. */
  public void trim(long position) {
    while (keys > capacity && !entries.isEmpty() && entries.getFirst().position() < position) {
      long oldest = entries.getFirst().position();
      while (!entries.isEmpty() && entries.getFirst().position() == oldest) {
        forget(entries.removeFirst());
      }
      start = oldest + 1;
    }
  }

  /** Forgets all positions up to this one. */
  public void forgetThrough(long position) {
    undo = null;
    entries.clear();
    unsorted.clear();
    newest = new KeyHashMap<>();
    beforePatches = new KeyHashMap<>();
    fullPatches = new KeyHashMap<>();
    replacers = new KeyHashMap<>();
    keys = 0;
    start = position + 1;
  }

  /** A transaction begins. */
  public void mark() {
    long markedStart = start;
    int markedKeys = keys;
    long markedWriter = beforeLastWriter;

    undo = new ArrayDeque<>();
    onRollBack(
        () -> {
          start = markedStart;
          keys = markedKeys;
          beforeLastWriter = markedWriter;
        });
  }

  /** The transaction is over. */
  public void unmark() {
    undo = null;
  }

  /**
   * Returns to the {@link #mark}; false if that is not possible, so that the window must be
   * discarded.
   */
  public boolean rollBack() {
    Deque<Runnable> steps = undo;
    undo = null;
    if (steps == null) {
      return false;
    }
    steps.forEach(Runnable::run);
    return true;
  }

  private void onRollBack(Runnable step) {
    if (undo != null && undo.size() < MOST_UNDONE) {
      undo.addFirst(step);
    } else {
      undo = null;
    }
  }

  /** Call before an entry takes or gives up a key. */
  private void keepForRollBack(KeyHashMap<WriterEntry> map, long hash, WriterEntry entry) {
    if (undo != null) {
      WriterEntry before = map.get(hash);
      onRollBack(before == null ? () -> map.remove(hash, entry) : () -> map.put(hash, before));
    }
  }

  private void insert(WriterEntry entry) {
    WriterEntry last = entries.peekLast();
    if (last != null && !isOf(last, entry.origin(), entry.file())) {
      beforeLastWriter = last.position();
    }
    entries.addLast(entry);
    keys += entry.keyHashes().length;
    unsorted.addLast(entry);
    onRollBack(
        () -> {
          entries.removeLast();
          unsorted.removeLast();
        });
  }

  /** The oldest one, which has left the entries already. */
  private void forget(WriterEntry entry) {
    keys -= entry.keyHashes().length;
    onRollBack(() -> entries.addFirst(entry));
    if (unsorted.size() > entries.size()) {
      unsorted.removeFirst();
      onRollBack(() -> unsorted.addFirst(entry));
      return;
    }
    for (KeyHashMap<WriterEntry> map : List.of(newest, beforePatches, fullPatches, replacers)) {
      for (long hash : entry.keyHashes()) {
        if (entry.equals(map.get(hash))) {
          keepForRollBack(map, hash, entry);
          map.remove(hash, entry);
        }
      }
    }
  }

  /** The position from which on no row was written, as far as that is remembered. */
  public long afterLastRow() {
    for (Iterator<WriterEntry> older = entries.descendingIterator(); older.hasNext(); ) {
      WriterEntry entry = older.next();
      if (entry.keyHashes().length > 0) {
        return entry.position() + 1;
      }
    }
    return Math.max(0, start);
  }
}
