package dev.marmot.node.archive;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.archive.StoredFile.Sort;
import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Deletes what a policy does not keep. A description goes before all that it needs, so an
 * interruption leaves only unused files, which a later pruning deletes. Immutable.
 *
 * @param histories those that it may change
 */
public record Pruning(Archive archive, KeepPolicy policy, Predicate<String> histories) {
  /** The names of the files that {@link #run} would delete. */
  public List<String> surplus(Holdings holdings, Instant now) throws IOException {
    List<StoredFile> expired = expired(holdings, now);
    return Stream.concat(
            expired.stream().map(StoredFile::name),
            unusedChunks(holdings, expired, chunksOf(expired), now).stream())
        .toList();
  }

  /** Returns how many files it has deleted. */
  @CanIgnoreReturnValue
  public int run(Holdings holdings, Instant now) throws IOException {
    List<StoredFile> expired = expired(holdings, now);
    Set<StoredChunk> released = chunksOf(expired);
    archive.delete(expired);
    List<String> chunks =
        unusedChunks(released.isEmpty() ? holdings : archive.holdings(), expired, released, now);
    try {
      archive.store().delete(chunks);
      for (String day :
          expired.stream()
              .filter(StoredFile::dated)
              .map(file -> file.name().replaceFirst("(/[^/]+){2}$", ""))
              .distinct()
              .toList()) {
        archive.store().removeEmptyFolders(day);
      }
    } catch (IOException e) {
      throw archive.failure("delete from", e);
    }
    return expired.size() + chunks.size();
  }

  private List<StoredFile> expired(Holdings holdings, Instant now) throws IOException {
    Optional<String> incomplete = holdings.incomplete().filter(histories).findAny();
    if (incomplete.isPresent()) {
      throw archive.failure(
          "prune",
          new IOException(
              "its listing lacks the newest changes of %s; check whether the server truncates listings"
                  .formatted(incomplete.get())));
    }
    return policy.surplus(holdings, now).stream()
        .filter(file -> histories.test(file.history()))
        .toList();
  }

  /** A young chunk that no snapshot has ever used may belong to one that is being uploaded. */
  private List<String> unusedChunks(
      Holdings holdings, List<StoredFile> expired, Set<StoredChunk> released, Instant now)
      throws IOException {
    Set<StoredChunk> used =
        chunksOf(
            holdings.snapshots().stream()
                .filter(it -> histories.test(it.history()) && !expired.contains(it))
                .toList());
    return holdings.chunks().keySet().stream()
        .filter(chunk -> histories.test(chunk.history()) && !used.contains(chunk))
        .filter(
            chunk ->
                released.contains(chunk) || chunk.time().isBefore(now.minus(KeepPolicy.UPLOAD)))
        .map(StoredChunk::name)
        .sorted()
        .toList();
  }

  private Set<StoredChunk> chunksOf(List<StoredFile> files) throws IOException {
    Set<StoredChunk> chunks = new HashSet<>();
    for (StoredFile file : files) {
      if (file.is(Sort.SNAPSHOTS) && file.number() == 0) {
        chunks.addAll(archive.existingDescription(file, "prune").chunks());
      }
    }
    return chunks;
  }
}
