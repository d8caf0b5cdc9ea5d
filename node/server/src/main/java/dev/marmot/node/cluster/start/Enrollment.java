package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.identity.StartCheck;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.DescribeReply;
import dev.marmot.proto.v1.MemberAddress;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.Member;
import dev.marmot.raft.RemovedException;
import dev.marmot.raft.ratis.RatisNode;
import dev.marmot.sqlite.ReplicaState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out who a starting node is and which members it has. Confined to the starting thread. */
public final class Enrollment {
  private static final Logger log = LoggerFactory.getLogger(Enrollment.class);

  private final NodeConfig config;
  private final NodeDirectory directory;
  private final Consumer<String> progress;

  public Enrollment(NodeConfig config, NodeDirectory directory, Consumer<String> progress) {
    this.config = config;
    this.directory = directory;
    this.progress = progress;
  }

  /**
   * What was found. Immutable.
   *
   * @param stored what the directory says; empty when it is new
   * @param cluster what the cluster that this node joins has answered
   * @param wanted who this node is to be, without its file
   * @param members everybody who is known, this node included
   */
  public record Enrolled(
      Optional<NodeIdentity> stored,
      Optional<DescribeReply> cluster,
      NodeIdentity wanted,
      List<Member> members) {}

  /** Reads the directory and asks the cluster; changes nothing. */
  public Enrolled find() throws IOException {
    Optional<NodeIdentity> stored = directory.identity();
    Optional<String> otherKind =
        stored.flatMap(identity -> StartCheck.kindRefusal(identity, config));
    if (otherKind.isPresent()) {
      throw new IOException(otherKind.get());
    }
    Optional<DescribeReply> cluster = cluster(stored);
    NodeIdentity given = wanted(stored, cluster);
    NodeIdentity wanted = Identities.withStored(given, stored.orElse(given));
    return new Enrolled(stored, cluster, wanted, members(cluster, Identities.recovered(wanted)));
  }

  /** Who this node is to be: by the cluster's word, by its directory, or by its options. */
  private NodeIdentity wanted(Optional<NodeIdentity> stored, Optional<DescribeReply> cluster)
      throws IOException {
    if (cluster.isPresent()) {
      return member(cluster.get().getIdentity());
    }
    if (stored.isPresent() && config.raft().join().isPresent()) {
      return member(stored.get());
    }
    boolean movable =
        config.security().trust().asksForProof()
            && RatisNode.name(directory.raftLogs()).isPresent();
    return stored.isPresent() && movable
        ? Identities.ofMovable(config, stored.get())
        : Identities.of(config, stored);
  }

  /** What a member of that cluster is; its own options count where they may differ. */
  private NodeIdentity member(NodeIdentity cluster) {
    return cluster.toBuilder()
        .setNodeId(config.self().value())
        .clearExcluded()
        .addAllExcluded(config.replication().excluded().globs())
        .clearEncoding()
        .setWitness(config.witness())
        .setDirectory(config.replicatesDirectory())
        .build();
  }

  /** The cluster that this node is to join; a node that has been in it needs nobody's word. */
  private Optional<DescribeReply> cluster(Optional<NodeIdentity> stored) throws IOException {
    if (config.raft().join().isEmpty()) {
      return Optional.empty();
    }
    Address member = config.raft().join().get();
    try {
      progress.accept("asking " + member + " about the cluster");
      boolean newcomer = stored.isEmpty() && !config.raft().replace();
      DescribeReply reply = describe(member, newcomer);
      if (reply.getKnown().getEpoch() == ReplicaState.REMOVED) {
        throw new RemovedException(config.self());
      }
      Optional<String> refusal = Joining.refusal(config, member, reply);
      if (refusal.isPresent()) {
        throw new IllegalStateException(refusal.get());
      }
      return Optional.of(reply);
    } catch (IOException e) {
      if (stored.isEmpty()) {
        throw e;
      }
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log("continuing without an answer from the cluster");
      return Optional.empty();
    }
  }

  private List<Member> members(Optional<DescribeReply> cluster, boolean recovered) {
    List<Member> members = new ArrayList<>();
    if (cluster.isEmpty() && !recovered) {
      members.addAll(config.raft().members());
      return members;
    }
    for (MemberAddress member : cluster.map(DescribeReply::getMembersList).orElse(List.of())) {
      if (member.getNodeId() != config.self().value()) {
        members.add(Identities.member(member));
      }
    }
    members.addAll(
        config.raft().members().stream().filter(m -> m.id().equals(config.self())).toList());
    return members;
  }

  /** The addresses of all but this node. */
  public List<Address> others(List<Member> members) {
    return members.stream()
        .filter(member -> !member.id().equals(config.self()))
        .map(member -> new Address(member.host(), member.port()))
        .toList();
  }

  private DescribeReply describe(Address member, boolean newcomer) throws IOException {
    int self = config.self().value();
    return new Introduction(config).describe(member, self, newcomer ? self : 0);
  }
}
