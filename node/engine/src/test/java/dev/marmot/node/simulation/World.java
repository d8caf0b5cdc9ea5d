package dev.marmot.node.simulation;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.node.simulation.Schedule.Step;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.Record;
import dev.marmot.raft.LogId;
import dev.marmot.sqlite.ReplicaState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;

/** Everything that the nodes of one simulation share. Confined to the simulation's thread. */
final class World implements RaftHosts {
  private final Setup setup;
  private final Coverage coverage = new Coverage();
  private final WriteLedger ledger = new WriteLedger();
  private final Captures captures = new Captures(coverage);
  private final KnownRecords records = new KnownRecords();
  private final OrderReference reference;
  private final StateChecker checker;
  private final List<SimulatedNode> nodes = new ArrayList<>();
  private final RaftGroups logs;
  private final Network network;
  private long files;
  private boolean atOnce;

  World(Setup setup) {
    this.setup = setup;
    this.reference = new OrderReference(captures, ledger, coverage);
    this.checker = new StateChecker(reference, coverage);
    this.logs = new RaftGroups(this, reference::ordered, records::stored);
    this.network = new Network(logs, this::proposed, this::isCutOff, coverage);
    for (int id = 1; id <= setup.nodes(); id++) {
      nodes.add(new SimulatedNode(id, this));
    }
  }

  private void proposed(int node, int log, ByteString bytes) {
    captures.proposed(node, log, bytes);
    records.proposed(log, bytes);
    if (log == LogId.ORDER.number()) {
      for (OrderItem item : entry(bytes).getItemsList()) {
        boolean endsOther = item.hasEpoch() && item.getEpoch().getOrigin() != node;
        coverage.count(Event.EXPIRED_EPOCHS, endsOther ? 1 : 0);
        if (atOnce && item.hasRecord() && !item.getRecord().hasFence()) {
          checkDurable(nodes.get(node - 1), item.getRecord());
        }
      }
    }
  }

  private static OrderLogEntry entry(ByteString bytes) {
    try {
      return OrderLogEntry.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("a proposal for the order log is no entry of it", e);
    }
  }

  /** Finds out what is not durable when it is sent, and not only when a power loss shows it. */
  void checkAtOnce() {
    atOnce = true;
  }

  /** What is sent survives a power loss of its node. */
  private static void checkDurable(SimulatedNode node, Record record) {
    MemoryFile durable = node.disk.durable();
    Violation.check(
        durable.file != record.getFile() || durable.newestSeq >= record.getMaxSeq(),
        "n%d sends its changes up to %d, and only those up to %d are durable",
        node.id,
        record.getMaxSeq(),
        durable.newestSeq);
  }

  private boolean isCutOff(int node) {
    return nodes.get(node - 1).unreachable == SimulatedNode.EVERYTHING;
  }

  long nextFile() {
    return ++files;
  }

  Setup setup() {
    return setup;
  }

  @Override
  public int founders() {
    return setup.nodes();
  }

  @Override
  public int shards() {
    return setup.shards();
  }

  @Override
  public boolean isDead(int node) {
    return nodes.get(node - 1).dead;
  }

  @Override
  public boolean has(Setup.Ground ground) {
    return setup.ground().contains(ground);
  }

  @Override
  public boolean has(Sabotage sabotage) {
    return setup.sabotage().contains(sabotage);
  }

  @Override
  public Coverage coverage() {
    return coverage;
  }

  WriteLedger ledger() {
    return ledger;
  }

  Captures captures() {
    return captures;
  }

  OrderReference reference() {
    return reference;
  }

  KnownRecords records() {
    return records;
  }

  StateChecker checker() {
    return checker;
  }

  RaftGroups logs() {
    return logs;
  }

  Network network() {
    return network;
  }

  List<SimulatedNode> nodes() {
    return nodes;
  }

  /** The node of a step; a server that came later has its share of them, too. */
  SimulatedNode node(Step step) {
    long later = Long.remainderUnsigned(step.seed(), 4) + setup.nodes();
    return nodes.get(later < nodes.size() ? (int) later : step.node() - 1);
  }

  /** A server that never was there; it is down. */
  SimulatedNode add() {
    int id = nodes.size() + 1;
    logs.add(id);
    SimulatedNode node = new SimulatedNode(id, this);
    nodes.add(node);
    return node;
  }

  /** Leaders that are gone, or must not lead any more, do not. */
  void dismissLeaders() {
    for (int log = 0; log < logs.logs(); log++) {
      logs.log(log).dismiss(mayLead(log));
    }
  }

  /** Somebody who may lead a log stands for election. */
  void elect(int log, SplittableRandom random) {
    logs.log(log).elect(mayLead(log), random);
  }

  /** Who may lead a log. */
  IntPredicate mayLead(int log) {
    return node -> nodes.get(node - 1).mayLead(log);
  }

  @Override
  public boolean reaches(int node, int log) {
    int unreachable = nodes.get(node - 1).unreachable;
    return unreachable != SimulatedNode.EVERYTHING && unreachable != log;
  }

  /** Nodes that stand at a position or later and can be asked for a snapshot. */
  List<SimulatedNode> donors(SimulatedNode receiver, long position) {
    return nodes.stream()
        .filter(node -> node != receiver && node.isUp() && !node.dead)
        .filter(node -> node.unreachable != SimulatedNode.EVERYTHING)
        .filter(node -> node.disk.current().position >= position)
        .filter(node -> reference.minEpoch(node.id) != ReplicaState.REMOVED)
        .toList();
  }

  /** Whether the others have everything, and can go on without a node. */
  boolean canSpare(SimulatedNode node) {
    Set<Integer> whole =
        living().stream()
            .filter(other -> other != node && other.isWhole())
            .map(other -> other.id)
            .collect(Collectors.toSet());
    return logs.suffice(whole::contains);
  }

  List<SimulatedNode> living() {
    return nodes.stream().filter(node -> !node.dead).toList();
  }

  /** A node that has to join again needs all others. */
  boolean mayGoBack() {
    return !setup().nodesDie()
        && !setup().membersChange()
        && nodes.stream().noneMatch(other -> other.restores.mustJoin());
  }
}
