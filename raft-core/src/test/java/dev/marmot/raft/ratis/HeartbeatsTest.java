package dev.marmot.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.marmot.raft.LogId;
import dev.marmot.raft.ratis.peer.PeerLink;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.impl.FollowerElection;
import dev.marmot.shaded.ratis.server.impl.Terms;
import dev.marmot.shaded.ratis.server.leader.LogAppender;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What leaders and followers say to each other while nothing is proposed. */
@Tag("ci")
final class HeartbeatsTest {
  private static final LogId LOG = LogId.ORDER;

  /** Longer than any follower waits for its leader. */
  private static final Duration REST = Duration.ofMillis(3500);

  @Test
  void logThatRests_keepsItsLeader_withoutHeartbeatsOfItsOwn(@TempDir Path directory)
      throws IOException {
    try (TestCluster cluster = new TestCluster(directory, 1)) {
      cluster.start(1, 2, 3);
      cluster.awaitSettled();
      int leader = cluster.leader(LOG);
      long term = cluster.propose(leader, LOG, "before").term();
      RaftServer.Division leading = division(cluster, leader);
      AtomicLong sent = new AtomicLong();
      await()
          .atMost(TestCluster.PATIENCE)
          .during(REST)
          .until(() -> sent.getAndSet(messages(leading)) == sent.get());
      assertThat(FollowerElection.hasNoTimer(division(cluster, cluster.follower(LOG)))).isTrue();

      assertThat(cluster.propose(leader, LOG, "after").term()).isEqualTo(term);

      followerThatKnowsOtherwise_hearsNothing(cluster, term);
      leaderWhoseTermEnds_logsNoError(leading);
    }
  }

  private static void followerThatKnowsOtherwise_hearsNothing(TestCluster cluster, long term) {
    int id = cluster.follower(LOG);
    cluster.awaitSeen(id, LOG, "before", "after");
    RaftServer.Division follower = division(cluster, id);
    long last = follower.getRaftLog().getLastCommittedIndex();
    assertThat(FollowerElection.hear(follower, any -> true, term, last)).isTrue();
    assertThat(FollowerElection.hear(follower, any -> true, term - 1, last)).isFalse();
    assertThat(FollowerElection.hear(follower, any -> true, term, last + 1)).isFalse();
    assertThat(FollowerElection.hear(follower, any -> false, term, last)).isFalse();

    FollowerElection.forgetLeader(follower, any -> true);
    await("a real heartbeat")
        .atMost(TestCluster.PATIENCE)
        .until(() -> follower.getInfo().getLeaderId() != null);
    assertThat(follower.getInfo().getCurrentTerm()).isEqualTo(term);
  }

  private static void leaderWhoseTermEnds_logsNoError(RaftServer.Division leading) {
    Logger links = (Logger) LoggerFactory.getLogger(PeerLink.class);
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.start();
    links.addAppender(logged);
    try {
      LogAppender appender = Terms.appenders(leading).get(0);
      Terms.raise(leading);
      for (int i = 0; i < 2; i++) { // the second begins when the first is over
        long begun = appender.getCallId();
        appender.triggerHeartbeat();
        await().atMost(TestCluster.PATIENCE).until(() -> appender.getCallId() > begun);
      }
      assertThat(logged.list).noneMatch(event -> event.getLevel().equals(Level.ERROR));
    } finally {
      links.detachAppender(logged);
    }
  }

  private static RaftServer.Division division(TestCluster cluster, int id) {
    return cluster.ratisNode(id).copies().division(LOG).orElseThrow();
  }

  private static long messages(RaftServer.Division leader) {
    return Terms.appenders(leader).stream().mapToLong(LogAppender::getCallId).sum();
  }
}
