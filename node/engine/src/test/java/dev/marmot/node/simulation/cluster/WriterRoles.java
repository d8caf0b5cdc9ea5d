package dev.marmot.node.simulation.cluster;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.simulation.SimulatedRaft;
import dev.marmot.node.simulation.oracle.Applications;
import dev.marmot.node.simulation.oracle.RunLog;
import dev.marmot.node.simulation.oracle.Workload;
import dev.marmot.sqlite.WriterTerm;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for the operator: it proposes terms, and opens and closes the files as the nodes learn
 * of them. The terms, fencing and rollback are the production code's.
 */
final class WriterRoles {
  /**
   * @param primary 0 for all writers
   * @param forced whether the other nodes keep writing until they see the new term
   */
  private record Switch(WriterTerm from, int primary, boolean forced) {}

  private final List<SqliteServer> servers;
  private final SimulatedRaft raft;
  private final Applications applications;
  private final RunLog log;

  /** By node, the newest term in which it has stopped its writes for a handover. */
  private final Map<Integer, Long> stoppedIn = new HashMap<>();

  private final Set<Integer> drained = new HashSet<>();
  private WriterTerm term = WriterTerm.NONE;
  private @Nullable Switch wanted;

  /** Outlasts {@link #wanted}, which ends when any node has applied the term. */
  private @Nullable Switch last;

  private long drainedAt;
  private long unmergedUpTo;

  WriterRoles(
      List<SqliteServer> servers, SimulatedRaft raft, Applications applications, RunLog log) {
    this.servers = servers;
    this.raft = raft;
    this.applications = applications;
    this.log = log;
  }

  /** 0 when all nodes write. */
  int primary() {
    return term.primary();
  }

  boolean isSwitching() {
    return wanted != null;
  }

  /**
   * Makes a node the primary if it is fit; if it is the primary, lets all nodes write.
   *
   * @return whether a switch has begun
   */
  @CanIgnoreReturnValue
  boolean switchTo(SqliteServer server, boolean forced) {
    if (wanted != null
        || !server.isReachable()
        || !server.process().applier.state().writers().equals(term)) {
      return false;
    }
    step(server);
    if (server.process().snapshotNeeded().isPresent()
        || !(term.mayWrite(server.id) || server.process().hasSentAll())) {
      return false;
    }
    int primary = term.primary() == server.id ? 0 : server.id;
    wanted = new Switch(term, primary, forced);
    last = wanted;
    drained.clear();
    drainedAt = -1;
    unmergedUpTo = Long.MAX_VALUE;
    log.note("switch to primary " + primary + (forced ? ", forced" : ""));
    applications.round().primary(server.id);
    if (primary != 0 && forced) {
      servers.stream().filter(it -> it != server).forEach(it -> applications.round().fenced(it.id));
    }
    return true;
  }

  /**
   * Runs {@code marmot primary keep-unsent} where the manual asks for it: the primary of a forced
   * switch is behind the compacted log, and all others have commits to roll back.
   */
  void keepUnsentIfAllWait() {
    List<SqliteServer> fenced =
        servers.stream().filter(it -> it.process().applier.fencing().isDue()).toList();
    if (last != null
        && last.forced()
        && last.primary() != 0
        && servers.get(last.primary() - 1).process().applier.state().writers().equals(last.from())
        && fenced.size() == servers.size() - 1
        && servers.stream().allMatch(it -> it.process().snapshotNeeded().isPresent())) {
      SqliteProcess process = fenced.get(0).process();
      process.applier.fencing().waive(process.store, raft.position());
      log.count("operator: keep-unsent", 1);
    }
  }

  /** The node looks at its role. */
  void step(SqliteServer server) {
    SqliteProcess process = server.process();
    WriterTerm seen = process.applier.state().writers();
    if (seen.number() > term.number()) {
      term = seen;
      wanted = null;
      log.count("workload: " + Workload.MODE_SWITCHES, 1);
    }
    Switch next = wanted;
    Set<Integer> stopping = next == null ? Set.of() : stopping(next);
    boolean drains = stopping.contains(server.id) && server.isReachable();
    if (drains) {
      stoppedIn.put(server.id, term.number());
    }
    boolean open =
        seen.mayWrite(server.id)
            && !process.applier.fencing().isDue()
            && stoppedIn.getOrDefault(server.id, -1L) < seen.number();
    process.store.refuseWrites(open ? Optional.empty() : Optional.of("cannot write: standby"));
    if (drains && process.hasSentAll() && process.store.schema().uncertain().isEmpty()) {
      process.store.sync();
      server.synced();
      drained.add(server.id);
    }
    if (next != null && drained.containsAll(stopping) && hasCaughtUp(next, server)) {
      raft.propose(EntryBuilder.term(next.from(), next.primary(), false));
    }
  }

  /**
   * A first primary proposes its term once it has applied what was ordered when the others stopped,
   * then its own commits up to then, and the repairs that it cannot make itself.
   */
  private boolean hasCaughtUp(Switch next, SqliteServer server) {
    if (next.primary() == 0 || next.from().hasPrimary()) {
      return true;
    }
    if (drainedAt < 0) {
      drainedAt = raft.position();
    }
    SqliteProcess process = server.process();
    if (server.id != next.primary() || process.position() < drainedAt) {
      return false;
    }
    // A power loss can take the newest commits out of the change log.
    unmergedUpTo = Math.min(unmergedUpTo, process.store.newestSeq());
    return process.applier.state().newestOwnSeq() >= unmergedUpTo;
  }

  /** The nodes that have to send their last commits first. */
  private Set<Integer> stopping(Switch next) {
    if (next.primary() == 0) {
      return Set.of(next.from().primary());
    }
    return servers.stream()
        .map(it -> it.id)
        .filter(id -> !next.forced() && id != next.primary())
        .collect(Collectors.toSet());
  }
}
