package dev.marmot.raft.ratis.rpc;

import dev.marmot.shaded.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import dev.marmot.shaded.ratis.server.leader.FollowerInfo;
import dev.marmot.shaded.ratis.server.leader.LogAppender;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a leader learns from a follower that it has told where its log begins. Stateless. */
final class FloorAnswer {
  private static final Logger logger = LoggerFactory.getLogger(FloorAnswer.class);

  private FloorAnswer() {}

  static void take(LogAppender appender, InstallSnapshotReplyProto reply) {
    FollowerInfo follower = appender.getFollower();
    follower.updateLastRpcResponseTime();
    switch (reply.getResult()) {
      case SUCCESS, SNAPSHOT_UNAVAILABLE -> {
        follower.setAttemptedToInstallSnapshot();
        appender.getLeaderState().onFollowerSuccessAppendEntries(follower);
      }
      case ALREADY_INSTALLED, SNAPSHOT_INSTALLED -> {
        follower.setSnapshotIndex(reply.getSnapshotIndex());
        follower.setAttemptedToInstallSnapshot();
        appender.getLeaderState().onFollowerCommitIndex(follower, reply.getSnapshotIndex());
        follower.updateNextIndex(reply.getSnapshotIndex() + 1);
        // In an idle log no entry follows, and Ratis would look at a new member only after a
        // time-out.
        appender.getLeaderState().onFollowerSuccessAppendEntries(follower);
      }
      case NOT_LEADER -> appender.onFollowerTerm(reply.getTerm());
      default ->
          logger
              .atDebug()
              .addKeyValue("appender", appender)
              .addKeyValue("result", reply.getResult())
              .log("the follower has not reached that log start index yet");
    }
  }
}
