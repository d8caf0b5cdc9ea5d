package dev.marmot.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import dev.marmot.raft.FreePorts;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.PeerCallException;
import dev.marmot.raft.ProposalException;
import dev.marmot.raft.ratis.TestCluster.Seen;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The network breaks all the time, and no member ends. */
@Tag("ci")
final class BrokenConnectionsTest {
  private static final List<LogId> LOGS = List.of(LogId.ORDER, LogId.shard(1), LogId.shard(2));
  private static final int CUTS = 40;

  @Test
  void connectionsThatBreak_loseNothing_doubleNothing_reorderNothing(@TempDir Path directory)
      throws Exception {
    SplittableRandom random = new SplittableRandom(7);
    List<Relay> relays = new ArrayList<>();
    try (TestCluster cluster = new TestCluster(directory, 2)) {
      for (int id = 1; id <= 3; id++) {
        int inner = FreePorts.next();
        cluster.listen(id, inner);
        relays.add(new Relay(cluster.member(id).port(), inner));
      }
      cluster.start(1, 2, 3);
      cluster.awaitLeaders();
      Map<String, CompletionStage<LogPosition>> proposals = new HashMap<>();
      for (int cut = 0; cut < CUTS; cut++) {
        for (int i = 0; i < 30; i++) {
          int id = 1 + random.nextInt(3);
          int log = random.nextInt(LOGS.size());
          String text = log + "-" + cut + "-" + i;
          proposals.put(
              text, cluster.node(id).propose(LOGS.get(log), ByteString.copyFromUtf8(text)));
        }
        Thread.sleep(random.nextInt(60)); // anywhere in what is under way
        relays.get(random.nextInt(3)).cut();
      }
      List<String> acknowledged = new ArrayList<>();
      proposals.forEach((text, proposal) -> confirm(text, proposal, acknowledged));
      assertThat(acknowledged).hasSizeGreaterThan(CUTS);
      for (LogId log : LOGS) {
        long last = cluster.propose(1, log, "last").index();
        for (int id = 1; id <= 3; id++) {
          int node = id;
          await()
              .atMost(TestCluster.PATIENCE)
              .until(() -> cluster.node(node).committed(log) >= last);
          List<String> seen = cluster.seen(id, log).stream().map(Seen::text).toList();
          assertThat(seen).doesNotHaveDuplicates();
          assertThat(cluster.seen(id, log)).isEqualTo(cluster.seen(1, log));
          assertThat(seen)
              .containsAll(
                  acknowledged.stream()
                      .filter(text -> text.startsWith(log.number() + "-"))
                      .toList());
        }
      }
      assertThat(cluster.failures).isEmpty();
    } finally {
      for (Relay relay : relays) {
        relay.close();
      }
    }
  }

  @Test
  void followerThatAloneLosesItsConnections_deposesNobody(@TempDir Path directory)
      throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2)) {
      int inner = FreePorts.next();
      cluster.listen(3, inner);
      try (Relay relay = new Relay(cluster.member(3).port(), inner)) {
        cluster.start(1, 2, 3);
        cluster.awaitSettled();
        LogId log = LOGS.stream().filter(id -> cluster.leader(id) != 3).findFirst().orElseThrow();
        int leader = cluster.leader(log);
        long term = cluster.propose(leader, log, "before").term();
        for (int cut = 0; cut < 3; cut++) {
          relay.cut();
          LogPosition position = cluster.propose(leader, log, "after");
          await()
              .atMost(TestCluster.PATIENCE)
              .until(() -> cluster.node(3).committed(log) >= position.index());
        }
        assertThat(cluster.propose(leader, log, "last").term()).isEqualTo(term);
      }
    }
  }

  /** What was not acknowledged may be there, or not. */
  private static void confirm(
      String text, CompletionStage<LogPosition> proposal, List<String> acknowledged) {
    try {
      proposal.toCompletableFuture().join();
      acknowledged.add(text);
    } catch (CompletionException e) {
      assertThat(e.getCause()).isInstanceOfAny(ProposalException.class, PeerCallException.class);
    }
  }
}
