package dev.marmot.node.cluster.peer;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.KeySpreadOrder;
import dev.marmot.proto.v1.KeySpreadReport;
import dev.marmot.proto.v1.SpreadKeysReply;
import dev.marmot.proto.v1.SpreadKeysRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps the other nodes away from the keys that a rebuilt table takes before it has its triggers
 * again (docs/internals/sqlite.md#key-blocks). Thread-safe.
 */
public final class KeySpreading {
  private static final PeerMethod<KeySpreadOrder, KeySpreadReport> SPREAD =
      new PeerMethod<>("spread-keys", KeySpreadOrder.parser(), KeySpreadReport.parser());
  private static final Duration CALL = Duration.ofSeconds(8);
  private static final int MAX_SECONDS = 600;

  private KeySpreading() {}

  /** What this node answers. */
  public static Map<String, PeerHandler> handlers(SqliteReplicaStore store, Replicator replicator) {
    return Map.ofEntries(
        SPREAD.by(
            order -> {
              store.spreadKeys(Duration.ofSeconds(order.getSeconds()));
              AtomicBoolean done = new AtomicBoolean();
              return replicator
                  .between(() -> done.set(store.followKeyLayout()))
                  .thenApply(ran -> KeySpreadReport.newBuilder().setDone(done.get()).build());
            }));
  }

  /** Asks all other servers. */
  public static CompletionStage<SpreadKeysReply> ask(
      RaftNode raft, NodeId self, SpreadKeysRequest request) {
    if (Integer.toUnsignedLong(request.getSeconds()) > MAX_SECONDS) {
      throw new ControlException(
          ControlException.Kind.INVALID, "seconds: must be at most " + MAX_SECONDS);
    }
    KeySpreadOrder order = KeySpreadOrder.newBuilder().setSeconds(request.getSeconds()).build();
    List<CompletableFuture<Optional<String>>> problems =
        raft.servers().stream()
            .map(Member::id)
            .filter(node -> !node.equals(self))
            .map(node -> problem(raft, node, order))
            .toList();
    return CompletableFuture.allOf(problems.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            done ->
                SpreadKeysReply.newBuilder()
                    .addAllProblems(problems.stream().flatMap(it -> it.join().stream()).toList())
                    .build());
  }

  private static CompletableFuture<Optional<String>> problem(
      RaftNode raft, NodeId node, KeySpreadOrder order) {
    return SPREAD
        .call(raft.to(node), order, CALL)
        .handle(
            (report, failure) ->
                failure != null
                    ? Optional.of(
                        "node %d is down, busy or not upgraded (%s)"
                            .formatted(node.value(), Failures.reason(failure)))
                    : Optional.of("node %d is migrating".formatted(node.value()))
                        .filter(it -> !report.getDone()));
  }
}
