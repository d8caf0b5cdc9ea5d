package dev.marmot.node.cluster.join;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.marmot.node.control.ControlException;
import dev.marmot.proto.v1.IdClaim;
import dev.marmot.proto.v1.TokenStatus;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three members whose calls are lost, and interleaved with other joins, as a seed decides. */
class RegistryQuorumTest {
  private static final List<Member> MEMBERS =
      IntStream.rangeClosed(1, 3)
          .mapToObj(id -> new Member(new NodeId(id), "host" + id, 8610))
          .toList();

  @TempDir Path directory;

  private final List<JoinRegistry> copies = new ArrayList<>();
  private final List<NodeId> assigned = new ArrayList<>();
  private Random random = new Random(0);
  private int applicants;
  private int isolated;
  private boolean withoutMajority;

  @Test
  void concurrentJoins_getDistinctIds() throws IOException {
    assertThat(seedsWithDuplicates()).isZero();
  }

  @Test
  void withoutAMajority_anIdIsGivenTwice() throws IOException {
    withoutMajority = true;
    assertThat(seedsWithDuplicates()).isPositive();
  }

  @Test
  void claimAndRevocation_surviveARestart_andAnOlderCopy() throws IOException {
    Path file = directory.resolve("registry");
    TokenStatus token =
        TokenStatus.newBuilder().setId("a").setExpiresMillis(System.currentTimeMillis()).build();
    JoinRegistry before = new JoinRegistry(file);
    before.add(token.toBuilder().setRevoked(true).build());
    IdClaim claim = before.claim(ByteString.copyFromUtf8("key"), id -> id == 1);

    JoinRegistry after = new JoinRegistry(file);
    after.add(token);
    assertThat(after.token("a").orElseThrow().getRevoked()).isTrue();
    assertThat(after.claim(ByteString.copyFromUtf8("other"), id -> id == 1).getNode()).isEqualTo(3);
    assertThat(after.claim(claim.getPublicKey(), id -> id == 1)).isEqualTo(claim);
  }

  private int seedsWithDuplicates() throws IOException {
    int failed = 0;
    int joins = 0;
    for (int seed = 0; seed < 20; seed++) {
      random = new Random(seed);
      copies.clear();
      assigned.clear();
      for (Member member : MEMBERS) {
        copies.add(new JoinRegistry(directory.resolve(seed + "-" + member.id())));
      }
      applicants = 5;
      isolated = seed % 4; // 0 is no member
      while (applicants > 0) {
        join();
      }
      joins += assigned.size();
      failed += Set.copyOf(assigned).size() < assigned.size() ? 1 : 0;
    }
    assertThat(joins).isGreaterThan(40);
    return failed;
  }

  private void join() {
    ByteString key = ByteString.copyFromUtf8("key " + applicants--);
    int through = random.nextInt(MEMBERS.size());
    try {
      assigned.add(
          new RegistryQuorum(copies.get(through), raft(MEMBERS.get(through).id()))
              .assign(key, id -> id <= MEMBERS.size()));
    } catch (ControlException e) {
      assertThat(e.kind()).isEqualTo(ControlException.Kind.UNAVAILABLE);
    }
  }

  private RaftNode raft(NodeId self) {
    return (RaftNode)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RaftNode.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "members" -> MEMBERS;
                  case "nonVoters" ->
                      MEMBERS.stream()
                          .map(Member::id)
                          .filter(id -> withoutMajority && !id.equals(self))
                          .collect(Collectors.toSet());
                  case "to" -> link(self, (NodeId) arguments[0]);
                  default -> throw new AssertionError(method);
                });
  }

  private PeerMethod.Callee link(NodeId from, NodeId to) {
    return (method, request, timeout) -> {
      if (applicants > 0 && random.nextInt(4) == 0) {
        join();
      }
      boolean cut = from.value() == isolated || to.value() == isolated;
      return !from.equals(to) && (cut || random.nextInt(5) == 0)
          ? CompletableFuture.failedFuture(new IOException("lost"))
          : RegistryQuorum.EXCHANGE
              .atOnce(copies.get(to.value() - 1)::merge)
              .getValue()
              .handle(request);
    };
  }
}
