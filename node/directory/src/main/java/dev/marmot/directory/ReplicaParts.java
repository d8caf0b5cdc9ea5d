package dev.marmot.directory;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What the roles of a node share.
 *
 * @param wake asks for another step; thread-safe
 */
record ReplicaParts(
    DirectoryOptions options,
    DirectoryHost host,
    FileTree tree,
    Manifest manifest,
    TreeWatcher watcher,
    Owners owners,
    FormerExclusions formerlyExcluded,
    WorkCounts counts,
    MissedWrites missed,
    LogRetention retention,
    Runnable wake) {
  /** Returns a call that asks for a step when it ends. */
  <T> CompletableFuture<T> waking(CompletionStage<T> call) {
    CompletableFuture<T> future = call.toCompletableFuture();
    var unused = future.whenComplete((result, failure) -> wake.run());
    return future;
  }

  /** The other servers, the primary last: its thread has responses to confirm. */
  List<Integer> donors() {
    int primary = manifest.state().getPrimary();
    return host.otherServers().stream()
        .sorted(Comparator.comparing(node -> node == primary))
        .toList();
  }

  /** Snapshot stores and backups read the blocks of cuts from the Raft logs. */
  boolean mayStage() {
    return host.allowsStaging() && retention.readers().isEmpty();
  }

  long now() {
    return options.now();
  }
}
