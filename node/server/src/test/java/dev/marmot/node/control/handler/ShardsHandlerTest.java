package dev.marmot.node.control.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.DrainReply;
import dev.marmot.proto.v1.DrainRequest;
import dev.marmot.proto.v1.MoveReply;
import dev.marmot.proto.v1.MoveRequest;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.RebalanceRequest;
import dev.marmot.proto.v1.RemoveReply;
import dev.marmot.proto.v1.RemoveRequest;
import dev.marmot.proto.v1.SetShardsReply;
import dev.marmot.proto.v1.SetShardsRequest;
import dev.marmot.proto.v1.ShardsReply;
import dev.marmot.proto.v1.ShardsRequest;
import dev.marmot.raft.ChangeException;
import dev.marmot.raft.ChangeException.Outcome;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ProposalException;
import dev.marmot.sqlite.ReplicaState;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ShardsHandlerTest {
  private final Map<Integer, Long> epochs = new ConcurrentHashMap<>(Map.of(1, 4L, 2, 2L, 3, 9L));
  private final FakeRaftNode raft = new FakeRaftNode(3, 2);
  private final ShardsHandler shards =
      new ShardsHandler(
          new NodeId(1),
          raft,
          new PeerWatch(raft, new NodeId(1), NodeIdentity.getDefaultInstance()),
          status -> status.log().isOrderLog() ? 50 : status.committed());
  private final RemoveHandler removal =
      new RemoveHandler(
          new NodeId(1),
          raft,
          this::isHalfRemoved,
          CompletableFuture::completedFuture,
          Optional::empty);

  private CompletionStage<?> stop = CompletableFuture.allOf();

  private CompletionStage<RemoveReply> stopped(
      int node, Duration limit, Function<CompletionStage<?>, CompletionStage<RemoveReply>> rest) {
    raft.done.add("stop " + node);
    return rest.apply(stop);
  }

  private boolean isHalfRemoved(int node) {
    return epochs.containsKey(node) && epochs.get(node) != ReplicaState.REMOVED;
  }

  private CompletionStage<SetShardsReply> set(int number) {
    return shards.set(SetShardsRequest.newBuilder().setShards(number).build());
  }

  private CompletionStage<MoveReply> move(List<Integer> which, int to) {
    return shards.move(MoveRequest.newBuilder().addAllShards(which).setTo(to).build());
  }

  private CompletionStage<DrainReply> drain(int node) {
    return shards.drain(DrainRequest.newBuilder().setNode(node).build());
  }

  private CompletionStage<RemoveReply> remove(int node, boolean force) {
    return removal.remove(
        RemoveRequest.newBuilder().setNode(node).setForce(force).build(), this::stopped);
  }

  private static <T> T done(CompletionStage<T> stage) {
    return stage.toCompletableFuture().join();
  }

  private static Kind kind(CompletionStage<?> stage) {
    CompletionException thrown =
        catchThrowableOfType(CompletionException.class, () -> stage.toCompletableFuture().join());
    if (thrown.getCause() instanceof ControlException fault) {
      return fault.kind();
    }
    throw new AssertionError("not a failure that the control pane can tell", thrown);
  }

  @Test
  void shards_showTheOrderLogApartAndItsLag() {
    ShardsReply shown = shards.show(ShardsRequest.getDefaultInstance());

    assertThat(shown.getOrder().getLag()).isEqualTo(FakeRaftNode.COMMITTED - 50);
    assertThat(shown.getShardsList()).hasSize(2).allMatch(shard -> shard.getLag() == 0);
    assertThat(shown.getShards(0).getVotersList()).containsExactly(1, 2, 3);
  }

  @Test
  void remove_sendsWhatTheNodeHasThenTakesItOutThenEndsItsEpochs() {
    assertThat(done(remove(3, true)).getFlushed()).isTrue();

    assertThat(raft.done)
        .containsExactly("flush n3", "stop 3", "flush n3", "remove n3 by force", "end 3");
  }

  @Test
  void remove_whileOnlyTheNodeThatGoesMayHaveAllRows_isRefused_unlessForced() {
    RemoveHandler lagging =
        new RemoveHandler(
            new NodeId(1),
            raft,
            this::isHalfRemoved,
            position ->
                position > FakeRaftNode.COMMITTED && !raft.done.contains("remove n3 by force")
                    ? CompletableFuture.failedFuture(new TimeoutException())
                    : CompletableFuture.completedFuture(position),
            Optional::empty);
    RemoveRequest request = RemoveRequest.newBuilder().setNode(3).build();

    assertThat(kind(lagging.remove(request, this::stopped))).isEqualTo(Kind.UNAVAILABLE);
    assertThat(raft.done).containsExactly("flush n3", "stop 3", "flush n3");

    assertThat(
            done(lagging.remove(request.toBuilder().setForce(true).build(), this::stopped))
                .getNode())
        .isEqualTo(3);
  }

  /** It has not heard yet where the others' raft logs begin. */
  @Test
  void remove_byANodeThatDoesNotReplicateYet_isRefused() {
    RemoveHandler starting =
        new RemoveHandler(
            new NodeId(1),
            raft,
            this::isHalfRemoved,
            CompletableFuture::completedFuture,
            () -> Optional.of("it has just started"));

    assertThat(kind(starting.remove(RemoveRequest.newBuilder().setNode(3).build(), this::stopped)))
        .isEqualTo(Kind.UNAVAILABLE);
    assertThat(raft.done).containsExactly("flush n3", "stop 3", "flush n3");
  }

  @Test
  void remove_thatIsRefused_endsNothing() {
    raft.refusal = new IllegalStateException("cannot remove n3: too few are up");

    assertThat(kind(remove(3, false))).isEqualTo(Kind.FAILED);

    assertThat(raft.done).containsExactly("flush n3", "stop 3", "flush n3");
  }

  @Test
  void changes_thatWaitForOthers_areNoFailures() {
    raft.refusal = new ChangeException(Outcome.NOT_NOW, "it has no leader now");
    assertThat(kind(move(List.of(1), 2))).isEqualTo(Kind.UNAVAILABLE);
    assertThat(kind(set(4))).isEqualTo(Kind.UNAVAILABLE);
    assertThat(kind(remove(3, false))).isEqualTo(Kind.UNAVAILABLE);
    assertThat(kind(drain(2))).isEqualTo(Kind.UNAVAILABLE);

    raft.refusal = new ChangeException(Outcome.UNKNOWN, "n2 did not answer");
    assertThat(kind(set(4))).isEqualTo(Kind.UNKNOWN_OUTCOME);
    assertThat(kind(remove(3, false))).isEqualTo(Kind.UNKNOWN_OUTCOME);

    raft.refusal = new ProposalException(ProposalException.Outcome.UNKNOWN, "perhaps");
    assertThat(kind(shards.rebalance(RebalanceRequest.getDefaultInstance())))
        .isEqualTo(Kind.UNKNOWN_OUTCOME);
  }

  @Test
  void remove_ofANodeThatDoesNotAnswer_saysSo() {
    raft.silent = true;

    assertThat(done(remove(3, false)).getFlushed()).isFalse();

    assertThat(raft.done).containsExactly("remove n3", "end 3");
  }

  @Test
  void remove_ofADeadNode_isRefusedOnRequest() {
    raft.silent = true;
    RemoveRequest request = RemoveRequest.newBuilder().setNode(3).setRequireFlush(true).build();

    assertThat(kind(removal.remove(request, this::stopped))).isEqualTo(Kind.UNAVAILABLE);

    assertThat(raft.done).isEmpty();
  }

  @Test
  void remove_ofARunningNode_waitsForItsBacklog() throws IOException {
    raft.flushTakes = Duration.ofSeconds(30);

    try (ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      raft.portOfThird = port.getLocalPort();
      assertThat(done(remove(3, false)).getFlushed()).isTrue();
    }

    assertThat(raft.done).endsWith("stop 3", "flush n3", "remove n3", "end 3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"frozen", "slow", "not stopping"})
  void remove_ofARunningNodeThatCannotSend_isRefused_unlessForced(String fault) throws IOException {
    switch (fault) {
      case "frozen" -> raft.silent = true;
      case "slow" -> raft.flushTakes = Duration.ofDays(1);
      default -> stop = CompletableFuture.failedFuture(new IllegalStateException(fault));
    }

    try (ServerSocket port = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      raft.portOfThird = port.getLocalPort();
      assertThat(kind(remove(3, false))).isEqualTo(Kind.UNAVAILABLE);
      assertThat(raft.done).doesNotContain("remove n3", "end 3");

      assertThat(done(remove(3, true)).getFlushed()).isFalse();
    }
    assertThat(raft.done).endsWith("remove n3 by force", "end 3");
  }

  @Test
  void remove_thatBrokeOff_isFinished() {
    raft.nodes = List.of(1, 2);

    assertThat(done(remove(3, false)).getNode()).isEqualTo(3);
    assertThat(raft.done).containsExactly("end 3");

    epochs.put(3, ReplicaState.REMOVED);
    assertThatThrownBy(() -> remove(3, false))
        .hasMessage("cannot remove node 3: it is not a member; members are n1, n2");
    assertThatThrownBy(() -> remove(1, false)).hasMessageContaining("ask another member");
    assertThat(raft.done).hasSize(1);
  }

  @Test
  void move_triesAgainWhileAnElectionIsUnderWay() {
    raft.failingMoves = 1;

    assertThat(done(move(List.of(0, 2), 2)).getTo()).isEqualTo(2);

    assertThat(raft.done)
        .containsExactly("move " + LogId.ORDER + " to n2", "move " + LogId.shard(2) + " to n2");
  }

  @Test
  void wrongRequests_areRefusedBeforeAnythingIsDone() {
    assertThatThrownBy(() -> move(List.of(1, 3), 2)).hasMessageContaining("no shard 3");
    assertThatThrownBy(() -> move(List.of(1), 9)).hasMessageContaining("not a member");
    assertThatThrownBy(() -> move(List.of(), 2)).hasMessageContaining("at least one");
    assertThatThrownBy(() -> set(0)).hasMessageContaining("between 1 and 1024");
    assertThatThrownBy(() -> set(-1)).hasMessageContaining("4294967295");
    raft.nodes = List.of(1);
    assertThatThrownBy(() -> drain(0)).hasMessageContaining("the only member");

    assertThat(raft.done).isEmpty();
  }
}
