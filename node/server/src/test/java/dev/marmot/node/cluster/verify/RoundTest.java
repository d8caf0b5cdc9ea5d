package dev.marmot.node.cluster.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.ByteString;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.Fence;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerCallException;
import dev.marmot.raft.PeerCallException.Arrival;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class RoundTest {
  private static final PeerMethod.Callee SILENT =
      (method, request, timeout) ->
          CompletableFuture.failedFuture(
              new PeerCallException(
                  "cannot call it", "no answer within 30000 ms", Arrival.UNKNOWN));

  /** Of three members. */
  private static Round round(Function<NodeId, PeerMethod.Callee> callees) {
    List<Member> members =
        List.of(1, 2, 3).stream().map(id -> new Member(new NodeId(id), "h" + id, 1)).toList();
    RaftNode raft =
        (RaftNode)
            Proxy.newProxyInstance(
                RaftNode.class.getClassLoader(),
                new Class<?>[] {RaftNode.class},
                (proxy, method, arguments) ->
                    method.getName().equals("servers")
                        ? members
                        : callees.apply((NodeId) arguments[0]));
    return new Round(
        raft,
        new NodeId(1),
        new LongWork().begin(ControlGrpc.getVerifyMethod()),
        id -> Optional.empty());
  }

  /** Empty nodes, of which the third misses so many fences. */
  private static Round missing(AtomicInteger misses) {
    return round(
        node ->
            (method, request, timeout) ->
                node.value() == 3
                        && method.equals(VerifyCalls.KEYS.name())
                        && misses.getAndDecrement() > 0
                    ? CompletableFuture.failedFuture(
                        new PeerCallException(
                            "cannot call it", VerifyReadings.MISSED_FENCE, Arrival.UNKNOWN))
                    : CompletableFuture.completedFuture(ByteString.EMPTY));
  }

  @Test
  void nodeThatMissesFences_isComparedAtAnotherOne() {
    List<Fence> fences = new ArrayList<>();
    AtomicInteger misses = new AtomicInteger(2);
    try (Round round =
        Round.compareAll(() -> missing(misses), fences::add, Duration.ofMillis(10))) {
      assertThat(round.report().getEqual()).isTrue();
      assertThat(fences).hasSize(3).doesNotHaveDuplicates();
    }
  }

  @Test
  void nodeThatMissesEveryFence_isReported() {
    AtomicInteger misses = new AtomicInteger(Integer.MAX_VALUE);
    try (Round round =
        Round.compareAll(() -> missing(misses), fence -> {}, Duration.ofMillis(10))) {
      assertThat(round.report().getEqual()).isFalse();
      assertThat(round.report().getNodes(2).getError()).isEqualTo(VerifyReadings.MISSED_FENCE);
    }
  }

  @Test
  void withoutQuorum_nothingIsEqual_andItIsUnavailable() {
    List<Fence> fences = new ArrayList<>();
    try (Round round = round(node -> SILENT)) {
      ControlException thrown =
          catchThrowableOfType(
              ControlException.class, () -> round.compare(fences::add, Duration.ofMillis(10)));

      assertThat(thrown.kind()).isEqualTo(Kind.UNAVAILABLE);
      assertThat(thrown)
          .hasMessageStartingWith("cannot compare: no node reached the position of the comparison")
          .hasMessageContaining("n3: no answer within 30000 ms")
          .hasMessageContaining("a majority is up, then try again");
      assertThat(fences).hasSize(1);
    }
  }
}
