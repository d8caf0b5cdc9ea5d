package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.WriterEntry.Sort;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive writers as a hash table of 13 bytes a key. Immutable.
 *
 * <p>Of a key's writes it keeps the newest of each file and sort, and the first since the row was
 * last replaced. So a lookup stays short however often the key was written.
 */
final class WriterSegment {
  /** The {@link #weight} at which a segment takes no further writer. */
  static final int FULL = 1 << 17;

  private static final int KEYS_PER_BUCKET = 8;
  private static final int SOURCE_BITS = 10;
  private static final int SOURCE = (1 << SOURCE_BITS) - 1;
  private static final int MAX_SPAN = Integer.MAX_VALUE >> SOURCE_BITS;

  /** In a write: a newer one of the key has the same source. */
  private static final int REPEATED = Integer.MIN_VALUE;

  /** Drawn, so that nobody can choose keys that crowd one bucket. It decides no result. */
  private static final long SPREAD = ThreadLocalRandom.current().nextLong() | 1;

  private final long firstPosition;
  private final long lastPosition;
  private final int writers;
  private final List<Source> sources;

  /** Where each bucket lies in the next two arrays. It has the newest write first. */
  private final int[] begins;

  private final int[] ends;
  private final long[] hashes;

  /** The distance from the first position, above the number of the source. */
  private final int[] writes;

  private record Source(int origin, long file, Sort sort) {
    static Source of(WriterEntry writer) {
      return new Source(writer.origin(), writer.file(), writer.sort());
    }
  }

  private WriterSegment(List<WriterEntry> entries, Map<Source, Integer> numbers, int keys) {
    firstPosition = entries.getFirst().position();
    lastPosition = entries.getLast().position();
    writers = entries.size();
    sources = List.copyOf(numbers.keySet());
    hashes = new long[keys];
    writes = new int[keys];
    begins = new int[keys / KEYS_PER_BUCKET + 1];
    for (WriterEntry entry : entries) {
      for (long hash : entry.keyHashes()) {
        begins[bucket(hash)]++;
      }
    }
    for (int i = 0, begin = 0; i < begins.length; i++) {
      int size = begins[i];
      begins[i] = begin;
      begin += size;
    }
    ends = begins.clone();
    for (WriterEntry entry : entries.reversed()) {
      int distance = (int) (entry.position() - firstPosition);
      int write = (distance << SOURCE_BITS) | numbers.getOrDefault(Source.of(entry), 0);
      if (entry.sort() != Sort.UNCHANGED) {
        for (long hash : entry.keyHashes()) {
          addOlder(hash, write);
        }
      }
    }
  }

  private int bucket(long hash) {
    return (int) Math.unsignedMultiplyHigh(hash * SPREAD, begins.length);
  }

  private Source source(int write) {
    return sources.get(write & SOURCE);
  }

  private void addOlder(long hash, int write) {
    int bucket = bucket(hash);
    int oldest = -1;
    boolean repeated = false;
    boolean replaced = false;
    for (int i = begins[bucket]; i < ends[bucket]; i++) {
      if (hashes[i] == hash) {
        oldest = i;
        repeated |= (writes[i] & SOURCE) == (write & SOURCE);
        replaced |= source(writes[i]).sort().mayReplace();
      }
    }
    if (repeated && replaced) {
      return;
    }
    boolean supersedes = oldest >= 0 && writes[oldest] < 0 && !source(write).sort().mayReplace();
    int at = supersedes && !replaced ? oldest : ends[bucket]++;
    hashes[at] = hash;
    writes[at] = repeated ? write | REPEATED : write;
  }

  long lastPosition() {
    return lastPosition;
  }

  int writers() {
    return writers;
  }

  /** Its keys and writers. */
  int weight() {
    return hashes.length + writers;
  }

  /** See {@link WriterIndex#find}. */
  @Nullable WriterEntry find(long hash, long from, Predicate<WriterEntry> wanted) {
    int bucket = bucket(hash);
    for (int i = begins[bucket]; i < ends[bucket]; i++) {
      if (hashes[i] == hash) {
        Source source = source(writes[i]);
        long position = firstPosition + ((writes[i] & ~REPEATED) >> SOURCE_BITS);
        WriterEntry writer =
            WriterEntry.withoutKeys(position, source.sort(), source.origin(), source.file());
        if (position >= from && wanted.test(writer)) {
          return writer;
        }
      }
    }
    return null;
  }

  /** Cuts a sequence of writers into segments. Confined to one thread. */
  static final class Builder {
    private final Consumer<WriterSegment> sink;
    private final List<WriterEntry> writers = new ArrayList<>();
    private final Map<Source, Integer> sources = new LinkedHashMap<>();
    private int keys;

    Builder(Consumer<WriterSegment> sink) {
      this.sink = sink;
    }

    void add(WriterEntry writer) {
      if (!writers.isEmpty()
          && (keys + writers.size() >= FULL
              || sources.size() > SOURCE
              || writer.position() - writers.getFirst().position() > MAX_SPAN)) {
        flush();
      }
      writers.add(writer);
      sources.putIfAbsent(Source.of(writer), sources.size());
      keys += writer.keyHashes().length;
    }

    void flush() {
      if (!writers.isEmpty()) {
        sink.accept(new WriterSegment(writers, sources, keys));
      }
      writers.clear();
      sources.clear();
      keys = 0;
    }
  }
}
