package dev.marmot.node.backup.feed;

import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.Holdings;
import dev.marmot.node.backup.store.Pruning;
import dev.marmot.node.backup.store.StoreHead;
import dev.marmot.node.config.StoreConfig;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Shows in the store that this cluster's history is alive, and keeps away from those of other
 * clusters. Thread-safe; calls block.
 */
final class StoreOwner {
  /** An idle cluster rewrites its head after so many intervals of shipping. */
  private static final int IDLE_INTERVALS = 3;

  private static final Duration LEAP = Duration.ofDays(2);

  private final StoreConfig config;
  private final Archive archive;
  private final SinkBook book;
  private volatile List<String> others = List.of();
  private volatile Optional<String> headFailure = Optional.empty();
  private volatile long snapshotMillis;
  private Optional<StoreHead> head = Optional.empty();
  private Instant lookAt = Instant.MIN;
  private Duration lookEvery;

  StoreOwner(StoreConfig config, SinkBook book) {
    this.config = config;
    this.archive = config.archive();
    this.book = book;
    this.lookEvery = config.shipEvery().multipliedBy(IDLE_INTERVALS + 1);
  }

  /** Call before any other write. */
  synchronized void claim(String history) throws IOException {
    head = Optional.of(archive.claim(history, book.states().getContinues()));
  }

  /** Call after each interval of shipping. */
  synchronized void shipped(String history, long position) throws IOException {
    StoreHead last = head.orElseThrow();
    if (position != last.position()
        || Duration.between(last.time(), Instant.now()).abs().dividedBy(config.shipEvery())
            >= IDLE_INTERVALS) {
      rewrite(history, last.at(position));
    }
    if (Instant.now().isAfter(lookAt) || Instant.now().plus(lookEvery).isBefore(lookAt)) {
      // Most mistakes are made when a cluster is set up, and a listing can be long.
      lookEvery = Collections.min(List.of(lookEvery.multipliedBy(2), config.every()));
      var unused = look();
    }
  }

  /** Credentials that can only add files are enough for backups. */
  private void rewrite(String history, StoreHead next) {
    try {
      head = Optional.of(archive.putHead(history, next));
      headFailure = Optional.empty();
    } catch (IOException e) {
      headFailure =
          Optional.of(
              "%s; unless it can overwrite %s/head.json, a restore cannot notice a truncated listing or tell this cluster from a drill"
                  .formatted(e.getMessage(), history));
    }
  }

  /** Lists the store, and notes the histories of other clusters. */
  synchronized Holdings look() throws IOException {
    lookAt = Instant.now().plus(lookEvery);
    Holdings holdings = archive.holdings();
    String own = book.history();
    snapshotMillis =
        holdings
            .newest(it -> it.history().equals(own))
            .map(it -> it.time().toEpochMilli())
            .orElse(0L);
    others =
        holdings.histories().contains(own)
            ? holdings.current(holdings.histories()).stream()
                .filter(history -> !history.equals(own))
                .toList()
            : List.of();
    return holdings;
  }

  /**
   * Beside another cluster it prunes only its own history, since their policies may differ.
   *
   * @param saved the name of the snapshot that has just been stored
   */
  synchronized void prune(String saved) throws IOException {
    Holdings holdings = look();
    if (holdings.newest(snapshot -> snapshot.name().equals(saved)).isEmpty()) {
      throw new IOException(
          "the snapshot store does not list %s; check whether its server truncates listings"
              .formatted(saved));
    }

    Set<String> incomplete = holdings.incomplete().collect(Collectors.toSet());
    new Pruning(
            archive,
            config.keep(),
            history ->
                history.equals(book.history())
                    || (others.isEmpty() && !incomplete.contains(history)))
        .run(holdings, plausibleTime(holdings));
  }

  /**
   * A clock that is ahead would make all backups look old, so a leap counts only once it is old
   * itself.
   */
  private Instant plausibleTime(Holdings holdings) {
    Instant now = Instant.now();
    Instant window = now.minus(Duration.ofDays(Math.max(1, config.keep().days())));
    Duration far = Collections.max(List.of(LEAP, config.every().multipliedBy(2)));
    return holdings.beforeLeap(book.history(), window, now, far).orElse(now);
  }

  Stream<String> warnings() {
    return Stream.concat(
        headFailure.stream(),
        others.stream()
            .map(
                "the snapshot store also has the history %s of another cluster, so a restore may have to name the one to restore; give each cluster its own store, and delete that folder when it is not needed"
                    ::formatted));
  }

  /** Of this cluster's newest snapshot at the last look; 0 for none. */
  long snapshotMillis() {
    return snapshotMillis;
  }
}
