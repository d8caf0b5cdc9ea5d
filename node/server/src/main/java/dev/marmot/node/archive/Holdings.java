package dev.marmot.node.archive;

import dev.marmot.node.archive.StoredFile.Sort;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What a store has at one moment, and what can be made of it. Immutable.
 *
 * @param sizes in bytes, in the order of the names
 */
public record Holdings(Map<StoredFile, Long> sizes) {
  static Holdings of(Map<String, Long> names) {
    Map<StoredFile, Long> sizes = new LinkedHashMap<>();
    new TreeMap<>(names)
        .forEach((name, size) -> StoredFile.parse(name).ifPresent(file -> sizes.put(file, size)));
    return new Holdings(Collections.unmodifiableMap(sizes));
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

  /** How many bytes a snapshot takes in the store. */
  public long bytes(StoredFile snapshot) {
    return parts(snapshot).stream().mapToLong(part -> sizes.getOrDefault(part, 0L)).sum();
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
