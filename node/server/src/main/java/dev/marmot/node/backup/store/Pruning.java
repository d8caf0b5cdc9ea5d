package dev.marmot.node.backup.store;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.backup.store.StoredFile.Sort;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Deletes what a {@link PruningPlan} proves unused. A description goes before all that it needs, so
 * an interruption leaves only unused files, which a later pruning deletes. Immutable.
 *
 * @param histories those that it may change
 */
public record Pruning(Archive archive, KeepPolicy policy, Predicate<String> histories) {
  /** The names of the files that {@link #run} would delete. */
  public List<String> surplus(Holdings holdings, Instant now) throws IOException {
    List<String> names = new ArrayList<>();
    for (PruningPlan plan : plans(holdings, now).values()) {
      report(plan.obstacle());
      names.addAll(names(plan.files().stream(), plan.chunks()));
    }
    return names;
  }

  /** Returns how many files it has deleted. */
  @CanIgnoreReturnValue
  public int run(Holdings holdings, Instant now) throws IOException {
    int deleted = 0;
    Map<String, PruningPlan> plans = plans(holdings, now);
    for (Map.Entry<String, PruningPlan> plan : plans.entrySet()) {
      try {
        deleted += carryOut(plan.getKey(), plan.getValue(), holdings.only(plan.getKey()));
      } catch (IOException e) {
        throw archive.failure("delete from", e);
      }
    }
    report(plans.values().stream().flatMap(plan -> plan.obstacle().stream()).findFirst());
    return deleted;
  }

  private void report(Optional<String> obstacle) throws IOException {
    if (obstacle.isPresent()) {
      throw archive.failure("prune", new IOException(obstacle.get()));
    }
  }

  private Map<String, PruningPlan> plans(Holdings holdings, Instant now) throws IOException {
    try {
      Optional<String> incomplete = holdings.incomplete().filter(histories).findAny();
      if (incomplete.isPresent()) {
        throw new IOException(
            "its listing lacks the newest changes of %s; check whether the server truncates listings"
                .formatted(incomplete.get()));
      }
      Map<String, PruningPlan> plans = new TreeMap<>();
      for (String history : holdings.histories().stream().filter(histories).toList()) {
        plans.put(history, PruningPlan.of(archive, holdings.only(history), policy, now));
      }
      return plans;
    } catch (IOException e) {
      throw archive.failure("prune", e);
    }
  }

  private int carryOut(String history, PruningPlan plan, Holdings listed) throws IOException {
    ObjectStore store = archive.store();
    List<StoredFile> descriptions = plan.descriptions();
    boolean erases = delete(names(descriptions.stream(), Set.of()));
    List<StoredFile> left = archive.present(descriptions);
    if (!left.isEmpty()) {
      throw new IOException(
          "it still has %s after deleting it; check the permissions, and try again"
              .formatted(left.get(0).name()));
    }
    Set<StoredChunk> chunks = new HashSet<>(plan.chunks());
    if (!chunks.isEmpty()) {
      // An upload may have ended meanwhile. One that ends later sees that its parent is gone.
      Holdings later = Holdings.of(store.list()).only(history).without(Set.copyOf(descriptions));
      HistoryListing survey = new HistoryListing(archive, later, it -> false);
      Optional<String> obstacle = survey.obstacle(Set.of());
      if (obstacle.isPresent()) {
        throw new IOException(obstacle.get());
      }
      chunks.removeAll(survey.chunksWithout(Set.of()));
    }
    List<String> rest = names(plan.files().stream().filter(it -> !it.is(Sort.SNAPSHOTS)), chunks);
    erases |= delete(rest);
    for (String day : plan.emptiedDays(listed, Instant.now())) {
      store.removeEmptyFolders(day);
    }
    if (erases && listed.heads().containsKey(history)) {
      store.eraseEarlierVersions(StoreHead.name(history));
    }
    return descriptions.size() + rest.size();
  }

  /** Returns whether the store has erased versions. */
  private boolean delete(List<String> names) throws IOException {
    if (names.isEmpty()) {
      return false;
    }
    boolean erased = archive.store().erase(names);
    archive.store().delete(names);
    return erased;
  }

  private static List<String> names(Stream<StoredFile> files, Set<StoredChunk> chunks) {
    List<String> names = new ArrayList<>(files.map(StoredFile::name).sorted().toList());
    chunks.stream().map(StoredChunk::name).sorted().forEach(names::add);
    return names;
  }
}
