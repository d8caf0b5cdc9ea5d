package dev.marmot.directory;

import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Tells the Raft logs what this node no longer needs, and lets them skip what it has. */
final class LogRetention {
  private static final long EVERY_MILLIS = 1_000;

  private final Map<LogId, Skip> skips = new ConcurrentHashMap<>();
  private long releaseAt;
  private long released = -1;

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

  /** The lowest position from which the logs can be followed. */
  long needed(OrderedLogs logs) {
    return Stream.concat(
            skips.values().stream().map(Skip::floor),
            IntStream.rangeClosed(0, logs.allShards()).mapToObj(log -> logs.floor(new LogId(log))))
        .mapToLong(Floor::position)
        .reduce(-1, Math::max);
  }

  /** Whether a log waits for {@link #step} to go on. */
  boolean isAwaited() {
    return !skips.isEmpty();
  }

  /** Call only while the manifest may be committed. */
  void step(ReplicaParts parts) {
    Manifest manifest = parts.manifest();
    DirectoryState state = manifest.state();
    skips.forEach(
        (log, skip) -> {
          if (skip.floor().position() <= state.getPosition()) {
            manifest.sync();
            skips.remove(log, skip);
            skip.allowed().complete(skip.floor());
          }
        });
    if (parts.now() < releaseAt || state.getPosition() == released) {
      return;
    }
    releaseAt = parts.now() + EVERY_MILLIS;
    OrderedLogs logs = parts.host().logs();
    if (!manifest.needsLogs() && needed(logs) <= state.getPosition()) {
      manifest.sync();
      released = state.getPosition();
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
