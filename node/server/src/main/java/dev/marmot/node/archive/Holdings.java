package dev.marmot.node.archive;

import dev.marmot.node.archive.StoredFile.Sort;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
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
  static Holdings of(Map<String, Long> names) {
    Map<StoredFile, Long> sizes =
        new TreeMap<>(
            Comparator.comparing(StoredFile::history)
                .thenComparing(StoredFile::sort)
                .thenComparingLong(StoredFile::position)
                .thenComparingLong(StoredFile::number)
                .thenComparing(StoredFile::time)
                .thenComparing(StoredFile::suffix));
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

  /** The oldest first. */
  public List<StoredFile> snapshots() {
    return sizes.keySet().stream()
        .filter(file -> file.is(Sort.SNAPSHOTS))
        .sorted(Comparator.comparing(StoredFile::time))
        .toList();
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

  /** The last position whose changes are stored; -1 when there is none. */
  public long shipped(String history) {
    return changes(history).mapToLong(StoredFile::number).max().orElse(-1);
  }
}
