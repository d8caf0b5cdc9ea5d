package dev.marmot.node.backup.store;

import dev.marmot.node.backup.store.StoredFile.Sort;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * What a store has at one moment, and what can be made of it. Immutable.
 *
 * @param sizes in bytes, in the order of the histories and positions
 * @param chunks with their sizes
 * @param heads by history; earlier releases have written none
 */
public record Holdings(
    Map<StoredFile, Long> sizes, Map<StoredChunk, Long> chunks, Map<String, StoreHead> heads) {
  /** By so much the clocks of two nodes may differ before a time counts as wrong. */
  public static final Duration CLOCK_SLACK = Duration.ofHours(1);

  private static final Comparator<StoredFile> ORDER =
      Comparator.comparing(StoredFile::history)
          .thenComparing(StoredFile::sort)
          .thenComparingLong(StoredFile::position)
          .thenComparingLong(StoredFile::number)
          .thenComparing(StoredFile::time)
          .thenComparing(StoredFile::suffix);

  static Holdings of(Map<String, Long> names) {
    Map<StoredFile, Long> sizes = new TreeMap<>(ORDER);
    Map<StoredChunk, Long> chunks = new HashMap<>();
    names.forEach(
        (name, size) -> {
          StoredFile.parse(name).ifPresent(file -> sizes.put(file, size));
          StoredChunk.parse(name).ifPresent(chunk -> chunks.put(chunk, size));
        });
    return new Holdings(
        Collections.unmodifiableMap(sizes), Collections.unmodifiableMap(chunks), Map.of());
  }

  Holdings with(Map<String, StoreHead> read) {
    return new Holdings(sizes, chunks, read);
  }

  /** The files of one history. */
  Holdings only(String history) {
    Map<StoredChunk, Long> own = new HashMap<>(chunks);
    own.keySet().removeIf(chunk -> !chunk.history().equals(history));
    return new Holdings(sizes, Collections.unmodifiableMap(own), heads)
        .edited(files -> files.keySet().removeIf(file -> !file.history().equals(history)));
  }

  /** As if some snapshots and their parts were gone. */
  Holdings without(Set<StoredFile> snapshots) {
    return edited(
        files -> {
          snapshots.forEach(files::remove);
          snapshots.forEach(snapshot -> parts(snapshot).forEach(files::remove));
        });
  }

  /** As if it had some more files. */
  Holdings plus(List<StoredFile> more) {
    return edited(files -> more.forEach(file -> files.putIfAbsent(file, 0L)));
  }

  private Holdings edited(Consumer<Map<StoredFile, Long>> edit) {
    Map<StoredFile, Long> files = new TreeMap<>(ORDER);
    files.putAll(sizes);
    edit.accept(files);
    return new Holdings(Collections.unmodifiableMap(files), chunks, heads);
  }

  /** Those with a snapshot, the oldest first. */
  public List<String> histories() {
    return snapshots().stream().map(StoredFile::history).distinct().toList();
  }

  /** What its head says, or else its files. */
  StoreHead head(String history) {
    LongSummaryStatistics times =
        sizes.keySet().stream()
            .filter(file -> file.history().equals(history))
            .mapToLong(file -> file.time().toEpochMilli())
            .summaryStatistics();
    Instant last = Instant.ofEpochMilli(times.getMax());
    StoreHead head =
        heads.getOrDefault(
            history, new StoreHead(Instant.ofEpochMilli(times.getMin()), last, -1, StoreHead.ANY));
    return new StoreHead(
        head.since(),
        Collections.max(List.of(head.time(), last)),
        head.position(),
        head.continues());
  }

  /** Those of some histories that no other one of them has superseded. */
  public List<String> current(List<String> among) {
    return among.stream()
        .filter(
            one ->
                among.stream()
                    .noneMatch(
                        other -> !other.equals(one) && head(other).supersedes(one, head(one))))
        .toList();
  }

  /** For an operator who has to choose. */
  String describe(String history) {
    StoreHead head = head(history);
    return "%s, written from %s to %s, %,d bytes"
        .formatted(
            history,
            head.since().truncatedTo(ChronoUnit.SECONDS),
            head.time().truncatedTo(ChronoUnit.SECONDS),
            snapshots().stream()
                    .filter(it -> it.history().equals(history))
                    .mapToLong(this::bytes)
                    .sum()
                + changes(history).mapToLong(file -> sizes.getOrDefault(file, 0L)).sum());
  }

  /** The histories whose heads are ahead of what can be restored. */
  public Stream<String> incomplete() {
    return histories().stream()
        .filter(
            history ->
                newest(it -> it.history().equals(history))
                    .filter(it -> reach(it) < head(history).position())
                    .isPresent());
  }

  /** The oldest first: within a history by position, since a clock can be wrong. */
  public List<StoredFile> snapshots() {
    List<StoredFile> byTime =
        sizes.keySet().stream()
            .filter(file -> file.is(Sort.SNAPSHOTS))
            .sorted(Comparator.comparing(StoredFile::time))
            .toList();
    Map<String, Deque<StoredFile>> byPosition =
        byTime.stream()
            .sorted(Comparator.comparingLong(StoredFile::position))
            .collect(
                Collectors.groupingBy(
                    StoredFile::history, Collectors.toCollection(ArrayDeque::new)));
    return byTime.stream()
        .map(it -> Objects.requireNonNull(byPosition.get(it.history())).remove())
        .toList();
  }

  /** The snapshots whose times contradict those of most others in their history. */
  Set<StoredFile> misdated() {
    Set<StoredFile> misdated = new HashSet<>();
    for (List<StoredFile> history :
        snapshots().stream().collect(Collectors.groupingBy(StoredFile::history)).values()) {
      misdated.addAll(history);
      longestInOrder(history).forEach(misdated::remove);
    }
    return misdated;
  }

  /**
   * The most snapshots whose times do not go back; of equally many, those that end last in the
   * list.
   */
  private static List<StoredFile> longestInOrder(List<StoredFile> snapshots) {
    int[] length = new int[snapshots.size()];
    int[] previous = new int[snapshots.size()];
    int last = 0;
    for (int i = 0; i < length.length; i++) {
      Instant latest = snapshots.get(i).time().plus(CLOCK_SLACK);
      previous[i] = -1;
      for (int before = 0; before < i; before++) {
        if (length[before] >= length[i] && snapshots.get(before).time().isBefore(latest)) {
          length[i] = length[before];
          previous[i] = before;
        }
      }
      length[i]++;
      last = length[i] >= length[last] ? i : last;
    }
    return IntStream.iterate(last, i -> i >= 0, i -> previous[i]).mapToObj(snapshots::get).toList();
  }

  /**
   * The time of the last snapshot before the clock may have jumped ahead, or the backups have
   * paused.
   *
   * @param after earlier leaps do not count
   * @param far by so much two snapshots must be apart
   */
  public Optional<Instant> beforeLeap(String history, Instant after, Instant now, Duration far) {
    List<Instant> times =
        snapshots().stream()
            .filter(it -> it.history().equals(history))
            .map(StoredFile::time)
            .filter(now.plus(CLOCK_SLACK)::isAfter)
            .sorted()
            .toList();
    return IntStream.range(1, times.size())
        .filter(
            i -> times.get(i).isAfter(after) && times.get(i - 1).plus(far).isBefore(times.get(i)))
        .mapToObj(i -> times.get(i - 1))
        .findFirst();
  }

  /** The newest snapshot of those that will do. */
  public Optional<StoredFile> newest(Predicate<StoredFile> wanted) {
    return snapshots().stream().filter(wanted).reduce((older, newer) -> newer);
  }

  List<StoredFile> parts(StoredFile snapshot) {
    return sizes.keySet().stream().filter(file -> file.isPartOf(snapshot)).toList();
  }

  /** How many bytes a snapshot has added to the store. */
  public long bytes(StoredFile snapshot) {
    return parts(snapshot).stream().mapToLong(part -> sizes.getOrDefault(part, 0L)).sum()
        + chunks.entrySet().stream()
            .filter(it -> it.getKey().time().equals(snapshot.time()))
            .mapToLong(Map.Entry::getValue)
            .sum();
  }

  private Stream<StoredFile> changes(String history) {
    return sizes.keySet().stream()
        .filter(file -> file.is(Sort.CHANGES) && file.history().equals(history));
  }

  /** The changes that follow a snapshot without a gap; they may overlap. */
  public List<StoredFile> chain(StoredFile snapshot) {
    List<StoredFile> chain = new ArrayList<>();
    long reached = snapshot.position();
    for (StoredFile file : changes(snapshot.history()).toList()) {
      if (file.position() <= reached && file.number() > reached) {
        chain.add(file);
        reached = file.number();
      }
    }
    return chain;
  }

  /** The last position to which a snapshot can be brought. */
  public long reach(StoredFile snapshot) {
    return chain(snapshot).stream().mapToLong(StoredFile::number).max().orElse(snapshot.position());
  }

  /** The last time to which a snapshot can be brought. */
  public Instant reachTime(StoredFile snapshot) {
    return chain(snapshot).stream()
        .map(StoredFile::time)
        .reduce((older, newer) -> newer)
        .filter(snapshot.time()::isBefore)
        .orElse(snapshot.time());
  }

  /** The last position whose changes were stored, even if they are not listed. */
  long end(String history) {
    return Math.max(shipped(history), head(history).position());
  }

  /** The last position whose changes are stored; -1 when there is none. */
  public long shipped(String history) {
    return changes(history).mapToLong(StoredFile::number).max().orElse(-1);
  }
}
