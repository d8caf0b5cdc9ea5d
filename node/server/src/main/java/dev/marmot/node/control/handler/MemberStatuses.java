package dev.marmot.node.control.handler;

import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.cluster.peer.PeerWatch.Peer;
import dev.marmot.node.cluster.start.Version;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.RaftNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The members as a status shows them. Pure functions. */
final class MemberStatuses {
  /** A smaller difference may be an error of measurement. */
  private static final long CLOCK_NOISE_MILLIS = 2_000;

  private MemberStatuses() {}

  /** Of two concurrent writes the newer one wins, so a wrong clock favours or harms its node. */
  static List<String> clockWarnings(List<MemberStatus> members) {
    return members.stream()
        .filter(
            it ->
                it.getReachable()
                    && !it.getWitness()
                    && Math.abs(it.getClockAheadMillis()) >= CLOCK_NOISE_MILLIS)
        .map(
            it ->
                "the clock of node %d is %d s %s this node's, so the older of two conflicting writes can win; synchronize the clocks, for example with NTP"
                    .formatted(
                        it.getNode(),
                        Math.round(Math.abs(it.getClockAheadMillis()) / 1e3),
                        it.getClockAheadMillis() > 0 ? "ahead of" : "behind"))
        .toList();
  }

  /** All members; position and summary are this node's own. */
  static List<MemberStatus> of(
      NodeId self, RaftNode raft, PeerWatch peers, long position, NodeSummary summary) {
    Set<NodeId> witnesses = raft.witnesses();
    Set<NodeId> nonVoters = raft.nonVoters();
    List<MemberStatus> members = new ArrayList<>();
    for (Member member : raft.members()) {
      MemberStatus.Builder status =
          member.id().equals(self)
              ? MemberStatus.newBuilder()
                  .setReachable(true)
                  .setPosition(position)
                  .setSummary(summary)
                  .setVersion(Version.current())
                  .setSupportedFormat(PeerIdentity.FORMAT)
              : other(peers.peer(member.id()));
      members.add(
          status
              .setNode(member.id().value())
              .setAddress(member.address())
              .setWitness(witnesses.contains(member.id()))
              .setNonVoting(nonVoters.contains(member.id()))
              .setDrained(status.getReachable() && status.getSummary().getDrained())
              .build());
    }
    return members;
  }

  /**
   * How many more nodes may fail, whichever they are; -1 without a quorum. A node that is not
   * replicating is no reserve, and one server with the data has to remain.
   */
  static int toleratedFailures(List<MemberStatus> members) {
    List<MemberStatus> voters = members.stream().filter(member -> !member.getNonVoting()).toList();
    int majority = voters.size() / 2 + 1;
    if (voters.stream().filter(MemberStatus::getReachable).count() < majority) {
      return -1;
    }
    List<MemberStatus> healthy =
        voters.stream()
            .filter(
                member ->
                    member.getReachable()
                        && member
                            .getSummary()
                            .getState()
                            .equals(NodeHealth.State.REPLICATING.name()))
            .toList();
    int servers = (int) healthy.stream().filter(member -> !member.getWitness()).count();
    return Math.max(0, Math.min(healthy.size() - majority, servers - 1));
  }

  private static MemberStatus.Builder other(Optional<Peer> peer) {
    MemberStatus.Builder status =
        MemberStatus.newBuilder()
            .setReachable(peer.map(Peer::reachable).orElse(false))
            .setPosition(peer.map(Peer::position).orElse(-1L))
            .setReason(peer.map(Peer::reason).orElse(""))
            .setClockAheadMillis(peer.map(Peer::clockAheadMillis).orElse(0L));
    peer.filter(known -> !known.reachable())
        .ifPresent(known -> status.setSilentMillis(known.silentMillis()));
    peer.flatMap(Peer::summary).ifPresent(status::setSummary);
    return status
        .setVersion(status.getSummary().getVersion())
        .setSupportedFormat(
            peer.filter(it -> it.heardNanos() != 0).isPresent() ? PeerIdentity.FORMAT : 0);
  }
}
