package dev.marmot.node.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.proto.v1.SchemaReply;
import dev.marmot.proto.v1.SchemaRequest;
import dev.marmot.proto.v1.TableDeclaration;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.table.Declarations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other nodes again and again how they declare the replicated tables, and tells where that
 * differs from this node's file. Thread-safe.
 */
public final class SchemaWatch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SchemaWatch.class);
  private static final PeerMethod<SchemaRequest, SchemaReply> SCHEMA =
      new PeerMethod<>("schema", SchemaRequest.parser(), SchemaReply.parser());
  private static final Duration EVERY = Duration.ofSeconds(3);

  /** A migration that goes from node to node takes less; what differs longer is worth a warning. */
  private static final Duration MIGRATION = Duration.ofSeconds(30);

  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final Supplier<Declarations> declarations;
  private final Map<NodeId, Heard> heard = new ConcurrentHashMap<>();
  private final PeerRounds rounds;
  private volatile @Nullable Declarations mine;
  private volatile List<String> warnings = List.of();

  /** Whether the log has a warning of the present differences, or needs none. */
  @GuardedBy("this")
  private boolean warned = true;

  /** When the present differences, or none, were found. */
  @GuardedBy("this")
  private long changedNanos;

  /**
   * @param declarations reads this node's from its file
   */
  public SchemaWatch(NodeId self, Supplier<Declarations> declarations) {
    this(self, declarations, EVERY);
  }

  SchemaWatch(NodeId self, Supplier<Declarations> declarations, Duration every) {
    this.declarations = declarations;
    this.rounds = new PeerRounds(self, "schemas", every);
  }

  /** What this node answers. */
  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(SCHEMA.atOnce(this::answer));
  }

  private SchemaReply answer(SchemaRequest request) {
    Declarations now = mine;
    if (now == null) {
      return SchemaReply.getDefaultInstance();
    }
    SchemaReply.Builder reply = SchemaReply.newBuilder().setDigest(now.digest());
    if (!request.getKnown().equals(reply.getDigest())) {
      now.tables()
          .forEach(
              (name, columns) ->
                  reply.addTables(
                      TableDeclaration.newBuilder().setName(name).putAllColumns(columns)));
    }
    return reply.build();
  }

  /** Begins to ask. */
  public SchemaWatch start(RaftNode raft) {
    rounds.start(raft::servers, others -> round(raft, others));
    return this;
  }

  private void round(RaftNode raft, List<Member> others) {
    try {
      mine = declarations.get();
    } catch (RuntimeException e) {
      log.atDebug()
          .setCause(e)
          .log("cannot read the table definitions"); // locked: the next round will
    }
    warn();
    heard.keySet().retainAll(others.stream().map(Member::id).toList());
    others.forEach(member -> ask(raft, member.id()));
    compare();
  }

  private void ask(RaftNode raft, NodeId node) {
    String known = heard.getOrDefault(node, Heard.NOTHING).digest();
    SchemaRequest request = SchemaRequest.newBuilder().setKnown(known).build();
    var unused =
        SCHEMA.call(raft.to(node), request, TIMEOUT).thenAccept(reply -> heard(node, known, reply));
  }

  /**
   * A node that does not answer is shown as unreachable elsewhere; one may not have read its own.
   */
  private void heard(NodeId node, String known, SchemaReply reply) {
    if (reply.getDigest().equals(known) || reply.getDigest().isEmpty()) {
      return;
    }
    Map<String, Map<String, String>> tables = new TreeMap<>();
    reply.getTablesList().forEach(table -> tables.put(table.getName(), table.getColumnsMap()));
    heard.put(node, new Heard(reply.getDigest(), new Declarations(tables)));
    compare();
  }

  private synchronized void compare() {
    Declarations now = mine;
    if (now == null) {
      return;
    }
    List<String> found = new ArrayList<>();
    new TreeMap<>(heard)
        .forEach(
            (node, other) ->
                found.addAll(now.differences(other.declarations(), "node " + node.value())));
    if (!found.equals(warnings)) {
      warnings = List.copyOf(found);
      changedNanos = System.nanoTime();
      if (found.isEmpty()) {
        log.atInfo().log("table definitions match on all nodes");
        warned = true;
      } else {
        log.atInfo().addKeyValue("differences", found).log("the nodes declare tables differently");
        warned = false;
      }
    }
  }

  private synchronized void warn() {
    if (!warned && System.nanoTime() - changedNanos > MIGRATION.toNanos()) {
      warned = true;
      log.atWarn().addKeyValue("differences", warnings).log("the nodes still differ in tables");
    }
  }

  /** Where the nodes' declarations differ, in words. */
  public List<String> warnings() {
    return warnings;
  }

  @Override
  public void close() {
    rounds.close();
  }

  private record Heard(String digest, Declarations declarations) {
    static final Heard NOTHING = new Heard("", new Declarations(Map.of()));
  }
}
