package dev.marmot.raft.ratis;

import dev.marmot.proto.v1.PresentAddresses;
import dev.marmot.raft.LogId;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.raft.ratis.peer.AddressBook;
import dev.marmot.shaded.ratis.proto.RaftProtos.RaftPeerRole;
import dev.marmot.shaded.ratis.protocol.RaftPeer;
import dev.marmot.shaded.ratis.protocol.RaftPeerId;
import dev.marmot.shaded.ratis.server.RaftConfiguration;
import dev.marmot.shaded.ratis.server.RaftServer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Who takes part in which log, as this node's copies know it. Thread-safe. */
final class Members {
  private final Map<RaftPeerId, Member> given = new LinkedHashMap<>();
  private final Map<LogId, Roles> roles = new ConcurrentHashMap<>();
  private volatile Everybody latest;
  private final RaftPeerId self;
  private final boolean witness;
  private final LogCopies copies;
  private final AddressBook book;

  /**
   * @param first used until the order log says who takes part, and for the addresses of founders
   * @param witness whether this node is one
   */
  Members(
      List<Member> first, RaftPeerId self, boolean witness, LogCopies copies, AddressBook book) {
    this.witness = witness;
    this.book = book;
    this.latest = new Everybody(null, book.all(), first);
    this.self = self;
    this.copies = copies;
    for (Member member : first) {
      given.put(RaftNames.founder(member.id()), member);
    }
  }

  /** The members with what they were made of, which is compared by identity. */
  private record Everybody(
      @Nullable RaftConfiguration of, PresentAddresses at, List<Member> members) {}

  /** In order of their ids. */
  @SuppressWarnings("ReferenceEquality") // both are replaced when they change
  List<Member> all() {
    RaftConfiguration now = configuration(LogId.ORDER).orElse(null);
    PresentAddresses addresses = book.all();
    Everybody known = latest;
    if (known.of() == now && known.at() == addresses) {
      return known.members();
    }
    List<Member> members = new ArrayList<>();
    for (RaftPeer peer : peers(LogId.ORDER)) {
      Member today = given.get(peer.getId());
      Optional.ofNullable(today)
          .or(() -> RaftNames.member(peer))
          .map(member -> book.present(peer.getId().toString(), member))
          .ifPresent(members::add);
    }
    if (members.isEmpty()) { // the log is not open
      return known.members();
    }
    members.sort(Comparator.comparing(Member::id));
    latest = new Everybody(now, addresses, List.copyOf(members));
    return members;
  }

  private Optional<RaftConfiguration> configuration(LogId log) {
    return copies.division(log).map(RaftServer.Division::getRaftConf);
  }

  /** Voters and listeners. */
  List<RaftPeer> peers(LogId log) {
    List<RaftPeer> peers = new ArrayList<>();
    for (RaftPeerRole role : List.of(RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)) {
      peers.addAll(peers(log, role));
    }
    return peers.stream().distinct().toList(); // a member whose role is changing has both
  }

  private List<RaftPeer> peers(LogId log, RaftPeerRole role) {
    return configuration(log)
        .map(members -> List.copyOf(members.getAllPeers(role)))
        .orElse(List.of());
  }

  Set<NodeId> voters(LogId log) {
    return roles(log).map(Roles::voters).orElse(Set.of());
  }

  boolean isWitness() {
    return witness;
  }

  /** Whether this node is a member of a log that neither votes nor is about to. */
  boolean onlyListens(LogId log) {
    return listeners(log).contains(copies.self()) && !voters(log).contains(copies.self());
  }

  Set<NodeId> witnesses() {
    return roles(LogId.ORDER).map(Roles::witnesses).orElse(Set.of());
  }

  /** The voters of a log that have a database, in order of their ids. */
  List<NodeId> votingServers(LogId log) {
    Set<NodeId> witnesses = witnesses();
    return voters(log).stream().filter(node -> !witnesses.contains(node)).toList();
  }

  Set<NodeId> listeners(LogId log) {
    return roles(log).map(Roles::listeners).orElse(Set.of());
  }

  /** The nodes of a log, in order of their ids; they are asked for often and change seldom. */
  private record Roles(
      RaftConfiguration of, Set<NodeId> voters, Set<NodeId> listeners, Set<NodeId> witnesses) {}

  @SuppressWarnings("ReferenceEquality") // equal ones can differ in who is a witness
  private Optional<Roles> roles(LogId log) {
    RaftConfiguration now = configuration(log).orElse(null);
    if (now == null) {
      return Optional.empty();
    }
    Roles known = roles.get(log);
    if (known == null || known.of() != now) {
      Collection<RaftPeer> voters = now.getAllPeers(RaftPeerRole.FOLLOWER);
      known =
          new Roles(
              now,
              nodes(voters),
              nodes(now.getAllPeers(RaftPeerRole.LISTENER)),
              nodes(voters.stream().filter(RaftNames::isWitness).toList()));
      roles.put(log, known);
    }
    return Optional.of(known);
  }

  private static Set<NodeId> nodes(Collection<RaftPeer> peers) {
    Set<NodeId> nodes = new TreeSet<>();
    peers.forEach(peer -> RaftNames.node(peer.getId()).ifPresent(nodes::add));
    return Collections.unmodifiableSet(nodes);
  }

  /** The name of a node in a log. */
  Optional<RaftPeerId> peer(LogId log, NodeId node) {
    return peers(log).stream()
        .map(RaftPeer::getId)
        .filter(id -> RaftNames.node(id).filter(node::equals).isPresent())
        .findFirst();
  }

  /** Whether this node is a member of a log, and knows it for sure. */
  boolean joined(LogId log) {
    return settled(log).filter(Members.this::contains).isPresent();
  }

  /** The committed entry that makes this node a member of a log, if it is the newest; else -1. */
  long settledSince(LogId log) {
    return settled(log).filter(this::contains).map(RaftConfiguration::getLogEntryIndex).orElse(-1L);
  }

  /** Whether the members on disk are others, also when that is not committed yet. */
  boolean excludes(LogId log) {
    return configuration(log)
        .filter(members -> !members.getAllPeers().isEmpty() && !contains(members))
        .isPresent();
  }

  /** The members of a log, once the entry that says so is committed. */
  Optional<RaftConfiguration> settled(LogId log) {
    return configuration(log)
        .filter(members -> members.getLogEntryIndex() <= copies.copy(log).committed());
  }

  private boolean contains(RaftConfiguration members) {
    return members.getPeer(self) != null || members.getPeer(self, RaftPeerRole.LISTENER) != null;
  }
}
