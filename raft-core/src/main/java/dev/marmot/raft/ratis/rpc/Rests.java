package dev.marmot.raft.ratis.rpc;

import dev.marmot.proto.v1.RestReply;
import dev.marmot.proto.v1.RestRequest;
import dev.marmot.proto.v1.RestingLog;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.peer.PeerLink;
import dev.marmot.raft.ratis.peer.PeerService;
import dev.marmot.shaded.ratis.protocol.RaftGroupId;
import dev.marmot.shaded.ratis.server.RaftServer;
import dev.marmot.shaded.ratis.server.impl.FollowerElection;
import dev.marmot.shaded.ratis.server.leader.FollowerInfo;
import dev.marmot.shaded.ratis.util.Timestamp;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * One beat of the logs in which nothing happens: one small message to each node stands for the
 * heartbeats of all of them. It only keeps followers from standing for election, and changes no
 * term, vote, entry or commit index. Where a follower knows anything else than it is told, it gets
 * a real heartbeat. Confined to the thread that beats.
 */
final class Rests {
  private static final PeerMethod<RestRequest, RestReply> REST =
      new PeerMethod<>("raft-rest", RestRequest.parser(), RestReply.parser());
  private static final Duration ANSWER = Duration.ofSeconds(3);

  /** A follower that has not answered the beat before is not taken to know anything. */
  private static final long HEARD_MILLIS = 750;

  private final Map<PeerLink, List<Rest>> rests = new HashMap<>();

  private record Rest(FollowerAppender appender, RestingLog log) {}

  /** Takes the heartbeat of a log along if its follower has all of it, and knows that. */
  boolean take(FollowerAppender appender, PeerLink link, long term) {
    FollowerInfo follower = appender.getFollower();
    long last = appender.getRaftLog().getNextIndex() - 1;
    if (follower.getMatchIndex() != last
        || follower.getCommitIndex() != last
        || follower.getLastRpcResponseTime().elapsedTimeMs() > HEARD_MILLIS) {
      return false;
    }
    UUID group = appender.group().getUuid();
    RestingLog log =
        RestingLog.newBuilder()
            .setGroupHigh(group.getMostSignificantBits())
            .setGroupLow(group.getLeastSignificantBits())
            .setTerm(term)
            .setCommitted(last)
            .build();
    rests.computeIfAbsent(link, first -> new ArrayList<>()).add(new Rest(appender, log));
    follower.updateLastRpcSendTime(true);
    return true;
  }

  /** How many heartbeats were taken. */
  int size() {
    return rests.values().stream().mapToInt(List::size).sum();
  }

  /** Sends what was taken. */
  void send() {
    rests.forEach(Rests::send);
  }

  private static void send(PeerLink link, List<Rest> some) {
    RestRequest.Builder request = RestRequest.newBuilder();
    some.forEach(rest -> request.addLogs(rest.log()));
    Timestamp sent = Timestamp.currentTime();
    var unused =
        REST.call(link::call, request.build(), ANSWER)
            .exceptionally(failure -> RestReply.getDefaultInstance()) // agrees to nothing
            .thenAccept(reply -> answered(some, reply, sent));
  }

  private static void answered(List<Rest> some, RestReply reply, Timestamp sent) {
    for (int i = 0; i < some.size(); i++) {
      FollowerAppender appender = some.get(i).appender();
      if (i < reply.getAgreesCount() && reply.getAgrees(i)) {
        appender.getFollower().updateLastRespondedAppendEntriesSendTime(sent);
        appender.getFollower().updateLastRpcResponseTime();
      } else {
        appender.attempt(appender::triggerHeartbeat);
      }
    }
  }

  /** How a server answers. */
  static Map.Entry<String, PeerService.Direct> handler(
      RaftServer server, RaftTransport.Followers followers) {
    return Map.entry(
        REST.name(),
        caller -> REST.atOnce(request -> answer(server, followers, caller, request)).getValue());
  }

  private static RestReply answer(
      RaftServer server,
      RaftTransport.Followers followers,
      Optional<NodeId> caller,
      RestRequest request) {
    RestReply.Builder reply = RestReply.newBuilder();
    for (RestingLog log : request.getLogsList()) {
      RaftGroupId group = RaftGroupId.valueOf(new UUID(log.getGroupHigh(), log.getGroupLow()));
      boolean agrees = caller.isPresent() && hears(server, group, caller, log);
      if (agrees) {
        followers.rests(group, caller.get(), log.getCommitted());
      }
      reply.addAgrees(agrees);
    }
    return reply.build();
  }

  private static boolean hears(
      RaftServer server, RaftGroupId group, Optional<NodeId> caller, RestingLog log) {
    try {
      return FollowerElection.hear(
          server.getDivision(group),
          leader -> RaftNames.node(leader).equals(caller),
          log.getTerm(),
          log.getCommitted());
    } catch (IOException e) {
      return false; // the log is not open here, as the heartbeat will be told
    }
  }
}
