package dev.marmot.node.failover.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.failover.primary.WriteAccess;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.proto.v1.RestoreState;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a member that has missed a change may do. */
final class MaintenanceTest {
  @TempDir Path directory;
  private final Map<NodeId, MaintenanceFile> files = new ConcurrentHashMap<>();
  private final Set<Integer> down = ConcurrentHashMap.newKeySet();
  private final AtomicLong position = new AtomicLong();

  @BeforeEach
  void restartAll() throws IOException {
    for (int node = 1; node <= 3; node++) {
      files.put(
          new NodeId(node),
          new MaintenanceFile(Files.createDirectories(directory.resolve("n" + node))));
    }
  }

  @Test
  void nextPrimary_servesOnlyAfterItHasReadAMajority() throws Exception {
    down.add(3);
    primary(1).setStopped(true);
    restartAll();
    down.addAll(Set.of(1, 2));
    down.remove(3);
    try (Maintenance next = primary(3)) {
      CountDownLatch checked = new CountDownLatch(1);
      next.start(checked::countDown);
      assertThatThrownBy(next::read).hasMessageContaining("without a majority");
      assertThat(next.permits()).isFalse();
      down.remove(2);
      checked.await();
      assertThat(next.refuses()).isTrue();
      next.setStopped(false);
      assertThat(next.permits()).isTrue();

      next.advance(RestoreState.getDefaultInstance(), state -> state.setPosition(5));
      assertThat(next.permits()).isFalse();
      position.set(5);
      assertThat(next.permits()).isTrue();
    }
  }

  @Test
  void restoreThatWasTakenOver_cannotEndTheHold() {
    RestoreState first =
        primary(1)
            .advance(
                RestoreState.getDefaultInstance(),
                state -> state.setPhase(RestoreState.Phase.CHANGING));
    down.add(1);
    primary(2).advance(first, state -> state.setNode(2));
    down.clear();
    assertThatThrownBy(
            () -> primary(1).advance(first, state -> state.setPhase(RestoreState.Phase.DONE)))
        .hasMessageContaining("taken over");
    assertThat(primary(1).refuses()).isTrue();
  }

  private Maintenance primary(int node) {
    NodeId self = new NodeId(node);
    RaftNode raft =
        fake(
            RaftNode.class,
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "members" ->
                      files.keySet().stream().map(id -> new Member(id, "host", 1)).toList();
                  case "nonVoters" -> Set.of();
                  case "name" -> Optional.of(arguments[0].toString());
                  default -> callee((NodeId) arguments[0]);
                });
    WriteAccess access =
        fake(
            WriteAccess.class,
            (proxy, method, arguments) ->
                new WriteAccess.View(WriterRole.PRIMARY, Optional.of(self), 1, true, true));
    return new Maintenance(
        self, Objects.requireNonNull(files.get(self)), raft, access, position::get);
  }

  private PeerMethod.Callee callee(NodeId node) {
    return (method, request, timeout) ->
        down.contains(node.value())
            ? CompletableFuture.failedFuture(new IOException("down"))
            : Objects.requireNonNull(Objects.requireNonNull(files.get(node)).handlers().get(method))
                .handle(request);
  }

  private static <T> T fake(Class<T> type, InvocationHandler answers) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, answers));
  }
}
