package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.StoredWriters;
import dev.marmot.sqlite.WriterEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the writers of a key. The older ones are read when a lookup first reaches them; the owner
 * can add newer ones. Confined to one thread.
 */
public final class WriterIndex {
  private final StoredWriters stored;

  /** Oldest first. They have all writers from {@link #loadedFrom} on. */
  private final List<WriterSegment> segments = new ArrayList<>();

  private long loadedFrom;

  /**
   * @param end the stored writers before this position count
   */
  public WriterIndex(StoredWriters stored, long end) {
    this.stored = stored;
    this.loadedFrom = end;
  }

  /**
   * The newest wanted write of a key from a position on, without its keys; null if there is none.
   * Patches that have changed nothing do not count. Of the writes of one file and sort, the test
   * may see only the newest and the first since the row was replaced.
   */
  public @Nullable WriterEntry find(long keyHash, long from, Predicate<WriterEntry> wanted) {
    WriterEntry found = find(segments, keyHash, from, wanted);
    if (found != null || from >= loadedFrom) {
      return found;
    }
    return find(load(from), keyHash, from, wanted);
  }

  /** One that has read the writers from a position on, so that their connection may be closed. */
  public static WriterIndex loaded(StoredWriters stored, long from) {
    WriterIndex index = new WriterIndex(stored, Long.MAX_VALUE);
    var unused = index.load(from);
    return index;
  }

  private List<WriterSegment> load(long from) {
    List<WriterSegment> older = new ArrayList<>();
    WriterSegment.Builder next = new WriterSegment.Builder(older::add);
    stored.forEach(
        from,
        loadedFrom,
        writer -> {
          if (!writer.isWatermark()) {
            next.add(writer);
          }
        });
    next.flush();
    segments.addAll(0, older);
    loadedFrom = from;
    return older;
  }

  private static @Nullable WriterEntry find(
      List<WriterSegment> segments, long keyHash, long from, Predicate<WriterEntry> wanted) {
    for (int i = segments.size() - 1; i >= 0 && segments.get(i).lastPosition() >= from; i--) {
      WriterEntry found = segments.get(i).find(keyHash, from, wanted);
      if (found != null) {
        return found;
      }
    }
    return null;
  }

  /**
   * Adds newer writers. Segments of a similar size are joined with them, so there are few.
   *
   * @param added how many at the start of the list are in the index already
   */
  public void addNewer(List<WriterEntry> writers, int added) {
    int from = added;
    long weight = 0;
    for (WriterEntry writer : writers.subList(from, writers.size())) {
      weight += writer.keyHashes().length + 1;
    }
    while (!segments.isEmpty()
        && segments.getLast().writers() <= from
        && segments.getLast().weight() <= Math.min(2 * weight, WriterSegment.FULL - weight)) {
      WriterSegment joined = segments.removeLast();
      from -= joined.writers();
      weight += joined.weight();
    }
    WriterSegment.Builder next = new WriterSegment.Builder(segments::add);
    writers.subList(from, writers.size()).forEach(next::add);
    next.flush();
  }

  /** Removes at least so many of the newest writers, and returns how many. */
  public int removeNewest(int count) {
    int removed = 0;
    while (removed < count) {
      removed += segments.removeLast().writers();
    }
    return removed;
  }

  /** Frees the heap of writers before a position, which must be stored if they are needed again. */
  public void release(long position) {
    while (!segments.isEmpty() && segments.getFirst().lastPosition() < position) {
      loadedFrom = segments.removeFirst().lastPosition() + 1;
    }
  }
}
