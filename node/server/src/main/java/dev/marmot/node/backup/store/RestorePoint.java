package dev.marmot.node.backup.store;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * How far a restore goes. Immutable.
 *
 * @param history the life of the cluster; empty: the only current one at that time
 * @param time it ends before the first transaction that is later
 * @param position it ends with this one
 */
public record RestorePoint(
    Optional<String> history, Optional<Instant> time, Optional<Long> position) {
  /** As far as the store goes. */
  public static final RestorePoint NEWEST =
      new RestorePoint(Optional.empty(), Optional.empty(), Optional.empty());

  boolean includes(long at, Instant when) {
    return position.filter(last -> at > last).isEmpty() && time.filter(when::isAfter).isEmpty();
  }

  /** The same in one history. */
  public RestorePoint in(String name) {
    return new RestorePoint(Optional.of(name), time, position);
  }

  /** The histories that had begun by then. A position says nothing about that. */
  List<String> reachable(Holdings holdings) {
    return holdings.snapshots().stream()
        .filter(it -> includes(-1, it.time()))
        .map(StoredFile::history)
        .distinct()
        .toList();
  }

  /** The histories that it can mean, by what their heads say. */
  List<String> histories(Holdings holdings) {
    return history.map(List::of).orElseGet(() -> holdings.current(reachable(holdings)));
  }

  /** The snapshot from which it is reached soonest; empty also if the history is ambiguous. */
  Optional<StoredFile> base(Holdings holdings) {
    List<String> meant = histories(holdings);
    Set<StoredFile> misdated = time.isPresent() ? holdings.misdated() : Set.of();
    return holdings.newest(
        snapshot ->
            !misdated.contains(snapshot)
                && meant.equals(List.of(snapshot.history()))
                && includes(snapshot.position(), snapshot.time()));
  }
}
