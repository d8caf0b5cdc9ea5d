package dev.marmot.raft.ratis.disk;

import dev.marmot.raft.LogId;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.shaded.ratis.protocol.RaftGroupId;
import dev.marmot.shaded.ratis.protocol.RaftPeer;
import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names of logs and nodes in the words of Ratis. Thread-safe.
 *
 * <p>A founder of the cluster is called like its node, {@code n3}. A node that joins is called
 * {@code n3-} and something random: when it lost its directory and comes back, it is somebody else
 * to Raft, and cannot vote again where it has voted before.
 */
public final class RaftNames {
  public static final int MAX_SHARDS = 1024;

  private static final Pattern PEER = Pattern.compile("n(\\d+)(-.*)?");
  private static final Pattern ADDRESS = Pattern.compile("\\[?(.*?)]?:(\\d+)");

  /**
   * Marks a witness among the members of a log, so that the mark is replicated and replaced with
   * them. It stands in the client address, which our transport does not use.
   */
  private static final String WITNESS = "witness";

  private final String cluster;

  // Made when they are asked for: all of them would take a thirtieth of a start.
  private final Map<LogId, RaftGroupId> byLog = new ConcurrentHashMap<>();
  private final Map<RaftGroupId, LogId> byGroup = new ConcurrentHashMap<>();

  public RaftNames(String cluster) {
    this.cluster = cluster;
  }

  public RaftGroupId groupId(LogId log) {
    if (log.number() > MAX_SHARDS) {
      throw new IllegalArgumentException(
          "cannot find " + log + ": a cluster has at most " + MAX_SHARDS + " shards");
    }
    return byLog.computeIfAbsent(log, this::name);
  }

  private RaftGroupId name(LogId log) {
    // Two clusters never share a group id, so their nodes cannot talk Raft by accident.
    String name = "marmot/" + cluster + "/" + log.number();
    RaftGroupId group =
        RaftGroupId.valueOf(UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)));
    byGroup.put(group, log);
    return group;
  }

  public Optional<LogId> log(RaftGroupId group) {
    for (int number = 0; lacks(group); number++) {
      var unused = groupId(new LogId(number));
    }
    return Optional.ofNullable(byGroup.get(group));
  }

  private boolean lacks(RaftGroupId group) {
    return byGroup.size() <= MAX_SHARDS && !byGroup.containsKey(group);
  }

  /** The order log and the shards up to this one. */
  public static List<LogId> upTo(int shards) {
    List<LogId> logs = new ArrayList<>();
    for (int number = 0; number <= shards; number++) {
      logs.add(new LogId(number));
    }
    return logs;
  }

  /** The name of a founder. */
  public static RaftPeerId founder(NodeId node) {
    return RaftPeerId.valueOf(node.toString());
  }

  /** A name that no other life of this node has. */
  static RaftPeerId newcomer(NodeId node) {
    return RaftPeerId.valueOf(node + "-" + UUID.randomUUID().toString().substring(0, 8));
  }

  public static Optional<NodeId> node(@Nullable RaftPeerId peer) {
    if (peer == null) {
      return Optional.empty();
    }
    Matcher name = PEER.matcher(peer.toString());
    return name.matches()
        ? Optional.of(new NodeId(Integer.parseInt(name.group(1))))
        : Optional.empty();
  }

  public static RaftPeer founder(Member member) {
    return RaftPeer.newBuilder().setId(founder(member.id())).setAddress(member.address()).build();
  }

  public static Optional<Member> member(RaftPeer peer) {
    return node(peer.getId()).flatMap(node -> member(node, peer.getAddress()));
  }

  public static Optional<Member> member(NodeId node, @Nullable String address) {
    Matcher parts = ADDRESS.matcher(address == null ? "" : address);
    return parts.matches()
        ? Optional.of(new Member(node, parts.group(1), Integer.parseInt(parts.group(2))))
        : Optional.empty();
  }

  /** The same member, marked as one without a database. */
  public static RaftPeer witness(RaftPeer peer) {
    return RaftPeer.newBuilder(peer).setClientAddress(WITNESS).build();
  }

  /** Whether a member has that mark. */
  public static boolean isWitness(RaftPeer peer) {
    return WITNESS.equals(peer.getClientAddress());
  }
}
