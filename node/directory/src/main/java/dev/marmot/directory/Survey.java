package dev.marmot.directory;

import com.google.protobuf.Empty;
import dev.marmot.proto.v1.DirectoryReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/** What the other servers have last reported. It asks only while somebody wants to know. */
final class Survey {
  private static final long EVERY_MILLIS = 100;
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final ReplicaParts parts;
  private final Map<Integer, CompletableFuture<DirectoryReport>> calls = new HashMap<>();
  private final SortedMap<Integer, DirectoryReport> reports = new TreeMap<>();
  private long askAt;

  Survey(ReplicaParts parts) {
    this.parts = parts;
  }

  /** Without the nodes whose last call failed; the watch of the peers reports those. */
  SortedMap<Integer, DirectoryReport> reports() {
    for (int node : List.copyOf(calls.keySet())) {
      CompletableFuture<DirectoryReport> call = Objects.requireNonNull(calls.get(node));
      if (call.isDone()) {
        calls.remove(node);
        reports.compute(node, (same, last) -> call.isCompletedExceptionally() ? null : call.join());
      }
    }
    if (parts.now() >= askAt) {
      askAt = parts.now() + EVERY_MILLIS;
      for (int node : parts.host().otherServers()) {
        calls.computeIfAbsent(node, this::ask);
      }
    }
    return reports;
  }

  private CompletableFuture<DirectoryReport> ask(int node) {
    return parts.waking(
        DirectoryCalls.REPORT.call(parts.host().to(node), Empty.getDefaultInstance(), TIMEOUT));
  }

  /** Earlier answers do not count for the next question. */
  void forget() {
    calls.clear();
    reports.clear();
  }
}
