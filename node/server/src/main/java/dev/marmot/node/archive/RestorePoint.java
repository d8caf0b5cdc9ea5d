package dev.marmot.node.archive;

import java.time.Instant;
import java.util.Optional;

/**
 * How far a restore goes. Immutable.
 *
 * @param history the life of the cluster; empty: the newest one that has the time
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

  /**
   * The snapshot from which it is reached soonest. A position says nothing about which life is
   * meant.
   */
  Optional<StoredFile> base(Holdings holdings) {
    return history
        .or(
            () ->
                holdings.newest(snapshot -> includes(-1, snapshot.time())).map(StoredFile::history))
        .flatMap(
            life ->
                holdings.newest(
                    snapshot ->
                        snapshot.history().equals(life)
                            && includes(snapshot.position(), snapshot.time())));
  }
}
