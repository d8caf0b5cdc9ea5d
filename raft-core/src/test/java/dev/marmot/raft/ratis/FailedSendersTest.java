package dev.marmot.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.raft.FreePorts;
import dev.marmot.raft.LogId;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.rpc.Senders;
import dev.marmot.shaded.ratis.protocol.ClientId;
import dev.marmot.shaded.ratis.protocol.RaftPeer;
import dev.marmot.shaded.ratis.protocol.SetConfigurationRequest;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.impl.Terms;
import dev.marmot.shaded.ratis.server.leader.LogAppender;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("ci")
final class FailedSendersTest {
  private static final LogId LOG = LogId.ORDER;

  @Test
  void failedSenders_goOn_alsoThatOfANodeWhichIsBeingAdded(@TempDir Path directory)
      throws IOException {
    try (TestCluster cluster = new TestCluster(directory, 1)) {
      cluster.start(1, 2, 3);
      cluster.awaitSettled();
      int leader = cluster.leader(LOG);
      RaftServer.Division leading = cluster.ratisNode(leader).copies().division(LOG).orElseThrow();
      RaftPeer newcomer = beginToAddAnAbsentNode(leading);
      await().atMost(TestCluster.PATIENCE).until(() -> Terms.appenders(leading).size() == 3);

      Terms.appenders(leading).forEach(Senders::fail);

      assertThat(Terms.appenders(leading))
          .extracting(LogAppender::getFollowerId)
          .contains(newcomer.getId());
      cluster.propose(leader, LOG, "afterwards");
      for (int id = 1; id <= 3; id++) {
        cluster.awaitSeen(id, LOG, "afterwards");
      }
    }
  }

  private static RaftPeer beginToAddAnAbsentNode(RaftServer.Division leading) throws IOException {
    int port = FreePorts.next();
    RaftPeer newcomer = RaftNames.founder(new Member(new NodeId(4), "127.0.0.1", port));
    List<RaftPeer> peers = new ArrayList<>(leading.getRaftConf().getAllPeers());
    peers.add(newcomer);
    var unused =
        leading
            .getRaftServer()
            .setConfigurationAsync(
                new SetConfigurationRequest(
                    ClientId.randomId(),
                    leading.getId(),
                    leading.getMemberId().getGroupId(),
                    1,
                    peers));
    return newcomer;
  }
}
