package dev.marmot.node.backup.store;

import dev.marmot.node.backup.store.StoredFile.Sort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A listing of one history, compared with the descriptions that it lists. A listing can be short or
 * stale; a description is read by name and has a checksum. Confined to one thread.
 */
final class HistoryListing {
  private final Holdings listed;
  private final Optional<StoredFile> witness;
  private final Map<StoredFile, List<StoredChunk>> chunks = new HashMap<>();

  /** One instance of each chunk, since all descriptions together would not fit on the heap. */
  private final Map<StoredChunk, StoredChunk> instances = new HashMap<>();

  private final Map<StoredFile, IOException> unreadable = new HashMap<>();
  private final Set<StoredFile> broken = new HashSet<>();
  private Optional<List<StoredFile>> witnessed = Optional.empty();

  /**
   * Reads all descriptions that say something about chunks. Fails if the listing lacks a snapshot
   * that exists.
   *
   * @param listed of one history
   * @param checked further snapshots of which {@link #broken} shall know
   */
  HistoryListing(Archive archive, Holdings listed, Predicate<StoredFile> checked)
      throws IOException {
    this.listed = listed;
    this.witness = listed.newest(it -> !listed.chunks().isEmpty());
    archive.readEach(
        listed.snapshots().stream().filter(checked.or(this::tellsOfChunks)).toList(), this::read);
    List<StoredFile> hidden = archive.present(unlisted().toList());
    if (!hidden.isEmpty()) {
      throw new IOException(
          "its listing lacks %s; check whether the server truncates listings"
              .formatted(hidden.get(0).name()));
    }
  }

  private boolean tellsOfChunks(StoredFile snapshot) {
    return snapshot.isChunked() || witness.equals(Optional.of(snapshot));
  }

  private void read(StoredFile snapshot, Path file) {
    try {
      if (Files.notExists(file)) {
        throw new IOException("it is listed, but not found");
      }
      StoredSnapshot description = StoredSnapshot.readIntact(snapshot.history(), file);
      chunks.put(
          snapshot,
          description.chunks().stream()
              .map(chunk -> instances.computeIfAbsent(chunk, first -> first))
              .toList());
      if (witness.equals(Optional.of(snapshot))) {
        witnessed = description.earlier(snapshot.history());
      }
      if (!isWhole(snapshot, description)) {
        broken.add(snapshot);
      }
    } catch (IOException e) {
      unreadable.put(snapshot, e);
      broken.add(snapshot);
    }
  }

  private boolean isWhole(StoredFile snapshot, StoredSnapshot description) {
    List<StoredFile> parts = listed.parts(snapshot);
    Map<String, Long> sizes = new HashMap<>();
    parts.forEach(it -> sizes.put(it.name(), listed.sizes().getOrDefault(it, 0L)));
    description.chunks().forEach(it -> sizes.put(it.name(), listed.chunks().getOrDefault(it, 0L)));
    return parts.size() >= snapshot.number()
        && sizes.entrySet().stream().allMatch(it -> description.fits(it.getKey(), it.getValue()));
  }

  /** The snapshots that were read, and of which a file is missing, truncated or unreadable. */
  Set<StoredFile> broken() {
    return Set.copyOf(broken);
  }

  /** The chunked snapshots that existed before the newest one; empty if it does not say. */
  Optional<List<StoredFile>> witnessed() {
    return witnessed;
  }

  private Stream<StoredFile> unlisted() {
    return witnessed.stream().flatMap(List::stream).filter(it -> !listed.sizes().containsKey(it));
  }

  /** The snapshots that are not listed, although a part or a description points to them. */
  List<StoredFile> missing() {
    List<StoredFile> missing = new ArrayList<>(unlisted().toList());
    List<StoredFile> snapshots = listed.snapshots();
    for (StoredFile part : listed.sizes().keySet()) {
      if (part.is(Sort.PARTS) && snapshots.stream().noneMatch(part::isPartOf)) {
        missing.add(
            new StoredFile(
                part.history(), Sort.SNAPSHOTS, part.position(), 1, part.time(), ".json"));
      }
    }
    return missing;
  }

  /** The chunks that any readable description names. */
  Set<StoredChunk> describedChunks() {
    return Set.copyOf(instances.keySet());
  }

  /** The chunks that the snapshots need, except some. Complete only without an obstacle. */
  Set<StoredChunk> chunksWithout(Set<StoredFile> expired) {
    Set<StoredChunk> used = new HashSet<>();
    chunks.forEach((snapshot, own) -> used.addAll(expired.contains(snapshot) ? List.of() : own));
    return used;
  }

  /** Why it is unknown which chunks the snapshots need, except some; empty if that is known. */
  Optional<String> obstacle(Set<StoredFile> expired) {
    return unreadable.entrySet().stream()
        .filter(it -> tellsOfChunks(it.getKey()) && !expired.contains(it.getKey()))
        .findFirst()
        .map(
            it ->
                "all chunks stay, since %s cannot be used: %s; try again, and delete that file if it stays damaged"
                    .formatted(it.getKey().name(), it.getValue().getMessage()));
  }
}
