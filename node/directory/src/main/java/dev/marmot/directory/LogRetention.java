package dev.marmot.directory;

import dev.marmot.proto.v1.DirectoryReport;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Tells the Raft logs what this node no longer needs, and lets them skip what it has. */
final class LogRetention {
  private static final long EVERY_MILLIS = 1_000;

  private final Map<LogId, Skip> skips = new ConcurrentHashMap<>();
  private final Set<CutCursor> readers = ConcurrentHashMap.newKeySet();

  /** A state that is released once all readers have passed it. */
  private @Nullable DirectoryState held;

  private long releaseAt;
  private long released = -1;
  private Optional<DirectoryState> restored = Optional.empty();

  private record Skip(Floor floor, CompletableFuture<Floor> allowed) {}

  /** See {@link OrderedLogs.Listener#behind}. Thread-safe. */
  CompletableFuture<Floor> behind(LogId log, Floor floor) {
    Skip skip = new Skip(floor, new CompletableFuture<>());
    Skip former = skips.put(log, skip);
    if (former != null) {
      former.allowed().cancel(false);
    }
    return skip.allowed();
  }

  /** The logs keep what these have yet to read. Thread-safe. */
  Set<CutCursor> readers() {
    return readers;
  }

  /** The lowest position from which the logs can be followed. */
  long needed(OrderedLogs logs) {
    return Stream.concat(
            skips.values().stream().map(Skip::floor),
            IntStream.rangeClosed(0, logs.allShards()).mapToObj(log -> logs.floor(new LogId(log))))
        .mapToLong(Floor::position)
        .reduce(-1, Math::max);
  }

  /** Whether a log waits for {@link #allowSkips} to go on. */
  boolean isAwaited() {
    return !skips.isEmpty();
  }

  /** Call only while the manifest may be committed, as the following methods. */
  void allowSkips(Manifest manifest) {
    skips.forEach(
        (log, skip) -> {
          if (skip.floor().position() <= manifest.state().getPosition()) {
            manifest.sync();
            skips.remove(log, skip);
            skip.allowed().complete(skip.floor());
          }
        });
  }

  /** Call when a standby's files are those of its manifest. */
  void releaseRestored(ReplicaParts parts) {
    DirectoryState own = parts.manifest().state();
    if (isDue(parts)) {
      release(parts, own);
      restored = Optional.of(own);
    }
  }

  /** The last state that this node's files have had whole as a standby's. */
  Optional<DirectoryState> restored() {
    return restored;
  }

  /**
   * The primary's files are no copy of any state: they are not synced, and the application
   * overwrites them. So it follows the standby that is farthest. If its only standby is away, a
   * witness keeps the entries.
   */
  void releaseAsPrimary(ReplicaParts parts, Survey standbys) {
    restored = Optional.empty();
    if (!isDue(parts)) {
      return;
    }
    DirectoryState own = parts.manifest().state();
    Collection<DirectoryReport> reports = standbys.reports().values();
    boolean alone = reports.isEmpty() && parts.host().otherServers().size() <= 1;
    if (alone || !parts.options().follows(DirectoryRule.COMPACT_BEHIND_A_STANDBY)) {
      release(parts, own);
      return;
    }
    reports.stream()
        .filter(DirectoryReport::hasRestored)
        .map(DirectoryReport::getRestored)
        .max(Comparator.comparingLong(DirectoryState::getPosition))
        .map(state -> state.getPosition() < own.getPosition() ? state : own)
        .ifPresent(state -> release(parts, state));
  }

  private boolean isDue(ReplicaParts parts) {
    long position = parts.manifest().state().getPosition();
    if (parts.now() < releaseAt || position == released) {
      return false;
    }
    releaseAt = parts.now() + EVERY_MILLIS;
    return needed(parts.host().logs()) <= position;
  }

  private void release(ReplicaParts parts, DirectoryState newest) {
    long read = readers.stream().mapToLong(CutCursor::needsAfter).reduce(Long.MAX_VALUE, Math::min);
    DirectoryState state = held == null || newest.getPosition() <= read ? newest : held;
    held = state.getPosition() <= read ? newest : state;
    parts.manifest().sync(); // also for what a standby reports as restored
    if (state.getPosition() <= read && state.getPosition() > released) {
      released = state.getPosition();
      OrderedLogs logs = parts.host().logs();
      raise(logs, LogId.ORDER, released + 1);
      state.getShardStartsMap().forEach((shard, start) -> raise(logs, new LogId(shard), start));
    }
  }

  private void raise(OrderedLogs logs, LogId log, long start) {
    if (log.number() <= logs.allShards()) {
      logs.raiseFloor(log, new Floor(Math.min(start, logs.committed(log) + 1), released));
    }
  }
}
