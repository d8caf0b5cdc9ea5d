package dev.marmot.node.backup.store;

import dev.marmot.node.backup.store.StoredFile.Sort;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What is proved unused in one history (docs/internals/backups.md#pruning). Nothing is in it only
 * because a listing lacks something else. Immutable.
 *
 * <ul>
 *   <li>A snapshot, or changes, need a later snapshot that replaces them and is <em>whole</em>: its
 *       description was read, and each of its files is listed with the recorded size.
 *   <li>A part without a description needs an age of two days, and a policy that would not keep its
 *       snapshot if that existed.
 *   <li>Any chunk needs the description of each snapshot that stays, including those that the
 *       newest description names.
 *   <li>A chunk that no description has needs the time of its upload in {@code earlier}, or a
 *       snapshot that is two days younger.
 * </ul>
 *
 * @param files descriptions, parts and changes
 * @param obstacle the error to report once the files are deleted
 */
record PruningPlan(Set<StoredFile> files, Set<StoredChunk> chunks, Optional<String> obstacle) {
  private static final Logger log = LoggerFactory.getLogger(PruningPlan.class);

  /** Reads descriptions from the store. The holdings are those of one history. */
  static PruningPlan of(Archive archive, Holdings listed, KeepPolicy policy, Instant now)
      throws IOException {
    HistoryListing survey =
        new HistoryListing(archive, listed, it -> !it.time().isAfter(policy.window(now)));
    List<StoredFile> missing = survey.missing();
    Holdings whole = listed.without(survey.broken());

    // A broken snapshot replaces no other. An unlisted one may exist, or may not. So the policy
    // judges each of them beside the whole ones alone.
    Set<StoredFile> files = new HashSet<>(policy.surplus(whole, now));
    List<StoredFile> spared = new ArrayList<>();
    List<StoredFile> others = whole.snapshots();
    for (StoredFile doubtful : Stream.concat(survey.broken().stream(), missing.stream()).toList()) {
      Holdings judged = Holdings.of(Map.of()).plus(others).plus(List.of(doubtful));
      if (!policy.surplus(judged, now).contains(doubtful)) {
        spared.add(doubtful);
        listed.parts(doubtful).forEach(files::remove);
      } else if (survey.broken().contains(doubtful)) {
        files.add(doubtful);
        files.addAll(listed.parts(doubtful));
      }
    }
    files.retainAll(new HashSet<>(policy.surplus(listed.plus(missing), now)));

    Optional<String> obstacle = survey.obstacle(files);
    Set<StoredChunk> chunks =
        new HashSet<>(obstacle.isPresent() ? Set.of() : settledChunks(listed, survey, now));
    chunks.removeAll(survey.chunksWithout(files));
    for (StoredFile snapshot : spared) {
      if (survey.broken().contains(snapshot)) {
        warn(snapshot, "a stored snapshot lacks files or is damaged, so it replaces no older one");
      } else if (snapshot.isChunked() && !chunks.isEmpty()) {
        warn(snapshot, "a stored snapshot is missing, so all chunks stay until there is a new one");
        chunks.clear();
      }
    }
    return new PruningPlan(Set.copyOf(files), Set.copyOf(chunks), obstacle);
  }

  private static void warn(StoredFile snapshot, String message) {
    log.atWarn().addKeyValue("file", snapshot.name()).log(message);
  }

  /**
   * The chunks that no unknown snapshot needs, unless the newest listed one does too. A later
   * snapshot shares only what the newest has, and an earlier one is named in its description.
   */
  private static Set<StoredChunk> settledChunks(
      Holdings listed, HistoryListing survey, Instant now) {
    Set<StoredChunk> all = listed.chunks().keySet();
    Set<StoredChunk> described = survey.describedChunks();
    if (survey.witnessed().isEmpty()) {
      // Any other chunk may be the trace of a snapshot that the listing lacks.
      return described.containsAll(all) ? all : Set.of();
    }
    Set<Instant> finished =
        survey.witnessed().orElseThrow().stream().map(StoredFile::time).collect(Collectors.toSet());
    Instant abandoned =
        Collections.min(List.of(now, listed.newest(it -> true).orElseThrow().time()))
            .minus(KeepPolicy.UPLOAD);
    return all.stream()
        .filter(
            chunk ->
                described.contains(chunk)
                    || finished.contains(chunk.time())
                    || chunk.time().isBefore(abandoned))
        .collect(Collectors.toSet());
  }

  List<StoredFile> descriptions() {
    return files.stream().filter(file -> file.is(Sort.SNAPSHOTS)).toList();
  }

  /**
   * The folders of days in which no needed changes are left. WebDAV removes a folder with all that
   * is in it, so the changes that stay must be listed without a gap, and none may be on its way.
   */
  List<String> emptiedDays(Holdings listed, Instant now) {
    long last =
        files.stream().filter(StoredFile::dated).mapToLong(StoredFile::number).max().orElse(-1);
    boolean gapless =
        listed.snapshots().stream()
            .filter(it -> it.position() >= last && !files.contains(it))
            .findFirst()
            .filter(base -> listed.reach(base) >= listed.end(base.history()))
            .isPresent();
    Set<String> needed =
        listed.sizes().keySet().stream()
            .filter(it -> it.dated() && !files.contains(it))
            .map(it -> it.dayFolder(it.time()))
            .collect(Collectors.toSet());
    return files.stream()
        .filter(it -> gapless && it.dated() && !it.dayFolder(it.time()).equals(it.dayFolder(now)))
        .map(it -> it.dayFolder(it.time()))
        .filter(day -> !needed.contains(day))
        .distinct()
        .toList();
  }
}
