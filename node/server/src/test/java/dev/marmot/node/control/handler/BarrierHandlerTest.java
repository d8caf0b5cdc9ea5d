package dev.marmot.node.control.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.cluster.peer.Barrier;
import dev.marmot.node.common.replica.Replica;
import dev.marmot.proto.v1.BarrierRequest;
import dev.marmot.raft.NodeId;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;

final class BarrierHandlerTest {
  /** A node that joins reads old member lists, which lack it, while it catches up. */
  @Test
  void nodeThatIsNoMember_isRefusedAndAsksNobody() {
    FakeRaftNode raft = new FakeRaftNode(2, 1);
    Replica untouched =
        (Replica)
            Proxy.newProxyInstance(
                Replica.class.getClassLoader(),
                new Class<?>[] {Replica.class},
                (proxy, method, arguments) -> {
                  throw new AssertionError("called " + method.getName());
                });
    BarrierHandler handler = new BarrierHandler(new Barrier(raft, new NodeId(3), untouched));

    assertThatThrownBy(
            () -> handler.pass(BarrierRequest.getDefaultInstance()).toCompletableFuture().join())
        .hasMessageContaining("this node is not a member of the cluster now");
    assertThat(raft.done).isEmpty();
  }
}
