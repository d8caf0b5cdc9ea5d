package dev.marmot.node.simulation;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.replication.order.OlderCopyException;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.proto.v1.Epoch;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.Record;
import dev.marmot.raft.LogId;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.EpochNumber;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/** Three nodes that do what a test tells them, step by step. Confined to the test's thread. */
final class Scenario {
  /** Rounds within which a node has what is ordered, by a snapshot if need be. */
  private static final int ROUNDS_TO_CATCH_UP = 20;

  /** Rounds within which all must be quiet. */
  private static final int ROUNDS_TO_REST = 60;

  private final World world;
  private final Installs installs;
  private final SplittableRandom random = new SplittableRandom(1);
  private final boolean checked;
  private long clock;

  private Scenario(Set<Rule> leftOut) {
    Setup setup =
        new Setup(
            3,
            2,
            1_000,
            new OriginOptions(
                4, 1 << 20, 1, 0, new CaptureLimits(1_000, 1 << 20), 0, Duration.ofMillis(1)),
            new ProtocolRules(
                ProtocolRules.ALL.windowKeys(),
                1, // a chunk for each row
                ProtocolRules.ALL.chunkBytes(),
                leftOut),
            0,
            false,
            Set.of(),
            Set.of());
    world = new World(setup);
    checked = leftOut.isEmpty();
    if (!checked) {
      world.checker().sleep();
    }
    installs = new Installs(world, (donor, unused) -> donor.stop());
  }

  /**
   * All nodes are up, and their epochs are open.
   *
   * @param leftOut rules that they do not keep; then only what the test itself looks at is checked
   */
  static Scenario started(Set<Rule> leftOut) {
    Scenario scenario = new Scenario(leftOut);
    scenario.world.nodes().forEach(node -> scenario.start(node.id).propose(node.id));
    scenario.order();
    scenario.world.nodes().forEach(node -> scenario.apply(node.id).propose(node.id));
    return scenario;
  }

  // ---- applications

  Application application(int node) {
    return node(node).application;
  }

  // ---- what a node does

  /** The node captures, and its chunks and records are ordered. */
  Scenario send(int node) {
    return propose(node).order().propose(node).order();
  }

  /** The node captures and proposes what it can; nothing is ordered yet. */
  Scenario propose(int node) {
    node(node).life().origin().step(clock += 10_000);
    return this;
  }

  /** What is proposed is committed. */
  Scenario order() {
    world.dismissLeaders();
    world.network().settle(world::mayLead);
    return this;
  }

  /** The node gets everything that is ordered, by a snapshot if need be, and applies it. */
  Scenario apply(int id) {
    applyBusy(id);
    node(id).life().applier().settle();
    return this;
  }

  /** The same, but what need not be written to the file now waits in memory. */
  Scenario applyBusy(int id) {
    SimulatedNode node = node(id);
    for (int round = 0; round < ROUNDS_TO_CATCH_UP; round++) {
      for (int log = 0; log < world.logs().logs(); log++) {
        node.deliver(log, world.logs().log(log).end());
      }
      while (node.life().applier().step()) {
        clock++;
      }
      node.life().skips().step(node.life().logs());
      installs.step(node, random);
      world.logs().settle(world::mayLead);
    }
    return this;
  }

  /** The node tells its logs what it does not need any more. */
  Scenario purge(int node) {
    node(node).life().upkeep().step(clock += 10_000);
    return this;
  }

  /** Goes on with a node's snapshot, or begins one; whether it is complete. */
  boolean donates(int node) {
    return node(node).donate(world.setup().maxRows(), world.setup().rules()).isPresent();
  }

  // ---- what happens to a node

  /** The process dies. */
  Scenario stop(int node) {
    node(node).stop();
    return this;
  }

  /** The process starts. */
  Scenario start(int node) {
    node(node).start(new Lowest());
    return this;
  }

  /** Power is lost, and everything that was not synced with it; then the node starts again. */
  Scenario losePower(int node) {
    node(node).stop();
    world.ledger().lost(node(node).disk.losePower(new Lowest(), Set.of()));
    world.logs().lostPower(node, new Lowest());
    return start(node);
  }

  /** The file is lost; the node starts with a new one. */
  Scenario loseFile(int node) {
    node(node).stop();
    node(node).replaceFile();
    world.ledger().fileLost(node);
    return start(node);
  }

  /** File and epochs are what they were before the last start; then the node starts again. */
  Scenario setBack(int node) {
    node(node).stop();
    node(node).restores.server(new Lowest());
    return start(node);
  }

  /** While the process is down, an older copy of the file takes its place. */
  Scenario setFileBack(int node) {
    Violation.check(node(node).restores.file(new Lowest()), "n%d has no older file", node);
    return this;
  }

  /** The node must find out that its disk is an older copy, and stop. */
  Scenario notice(int node) {
    try {
      propose(node).order().apply(node).propose(node);
    } catch (OlderCopyException e) {
      node(node).restores.noticed(e);
      node(node).stop();
      return this;
    }
    throw new Violation("n%d goes on".formatted(node));
  }

  /** The server is gone for ever. */
  Scenario die(int node) {
    node(node).stop();
    node(node).dead = true;
    return this;
  }

  /**
   * The node reaches nobody any more.
   *
   * @param log in one log only, or {@link SimulatedNode#EVERYTHING}, or {@link
   *     SimulatedNode#NOTHING} when it is back
   */
  Scenario cutOff(int node, int log) {
    node(node).unreachable = log;
    for (int i = 0; i < world.logs().logs(); i++) {
      for (SimulatedNode other : world.nodes()) {
        world.logs().log(i).breakConnection(node, other.id); // what waited does not come later
      }
    }
    return this;
  }

  /** The order log is opened again at the node, and cannot be read the next time. */
  Scenario reopenOrderLog(int node) {
    node(node).life().logs().reopen(LogId.ORDER.number(), 1);
    return this;
  }

  // ---- what happens to the logs

  /** The node becomes the leader of a log. */
  Scenario lead(int node, int log) {
    world.logs().log(log).copy(node).standForElection();
    return order();
  }

  /** Somebody takes an origin for dead, and ends its epoch. */
  Scenario endEpoch(int origin) {
    long ending = EpochNumber.ending(world.reference().minEpoch(origin));
    Epoch epoch = Epoch.newBuilder().setOrigin(origin).setEpoch(ending).build();
    OrderItem item = OrderItem.newBuilder().setEpoch(epoch).build();
    return proposeFromOutside(EntryBuilder.order(List.of(item)));
  }

  /** Another node has all chunks of the change set that a row was sent with, and its record. */
  Scenario proposeRecord(long token) {
    for (int i = 0; i < KnownRecords.NEWEST; i++) {
      Optional<Record> record = world.records().complete(new Fixed(i));
      if (record.isPresent() && holds(Ids.of(record.get().getId()), token)) {
        return proposeFromOutside(KnownRecords.entry(record.get()));
      }
    }
    throw new IllegalStateException("nobody has a record of write " + token);
  }

  private boolean holds(ChangeSetId id, long token) {
    return world.captures().named(id).changes().rows().stream()
        .anyMatch(row -> !row.tombstone() && OpaqueRows.token(row) == token);
  }

  private Scenario proposeFromOutside(ByteString entry) {
    world.network().proposeFromOutside(LogId.ORDER.number(), entry);
    return order();
  }

  /** Bytes that are no entry are in a log. */
  Scenario garbage(int log) {
    Strays.append(world, log, Strays.garbage(random));
    return order();
  }

  /** Somebody who is no member sends a row. */
  Scenario intrude(RowImage row) {
    byte[] rows = ChangeSetCodec.encode(List.of(row));
    Strays.append(world, LogId.ORDER.number(), Strays.recordOfNobody(ByteString.copyFrom(rows)));
    return order();
  }

  // ---- rest

  /**
   * Everything is sent, ordered, applied and purged among the nodes that are up and reach each
   * other, and they agree.
   */
  Scenario rest() {
    List<SimulatedNode> nodes =
        up().stream().filter(node -> node.unreachable == SimulatedNode.NOTHING).toList();
    for (int round = 0; round < ROUNDS_TO_REST; round++) {
      nodes.forEach(node -> propose(node.id).purge(node.id));
      order();
      nodes.forEach(node -> apply(node.id));
      if (nodes.stream().allMatch(node -> node.snapshotNeeded() < 0)) {
        nodes.forEach(SimulatedNode::giveUpDonation); // nobody asks any more
      }
      if (round > 1 && nodes.stream().allMatch(SimulatedNode::isQuiet)) {
        if (checked) {
          Rest.check(world, nodes);
        }
        return this;
      }
    }
    throw new Violation(
        "never comes to rest: %s".formatted(nodes.stream().map(SimulatedNode::describe).toList()));
  }

  // ---- what one sees

  List<SimulatedNode> up() {
    return world.nodes().stream().filter(SimulatedNode::isUp).toList();
  }

  MemoryFile file(int node) {
    return node(node).disk.current();
  }

  private SimulatedNode node(int id) {
    return world.nodes().get(id - 1);
  }

  /** Chooses the largest loss. */
  private static final class Lowest implements RandomGenerator {
    @Override
    public long nextLong() {
      return 0;
    }

    @Override
    public int nextInt(int bound) {
      return bound - 1;
    }
  }

  /** Chooses always the same. */
  private record Fixed(int choice) implements RandomGenerator {
    @Override
    public long nextLong() {
      return choice;
    }

    @Override
    public int nextInt(int bound) {
      return Math.min(choice, bound - 1);
    }
  }
}
