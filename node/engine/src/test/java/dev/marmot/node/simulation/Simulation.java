package dev.marmot.node.simulation;

import dev.marmot.node.replication.order.OlderCopyException;
import dev.marmot.node.replication.origin.Origin;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.node.simulation.Schedule.Step;
import dev.marmot.node.simulation.SimulatedNode.Part;
import dev.marmot.proto.v1.Fence;
import dev.marmot.proto.v1.VerifyFence;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Runs one schedule: faults and work in the order that it says, then a calm in which everything
 * must come to rest and agree. Confined to one thread.
 */
final class Simulation {
  /** Rounds within which all must be quiet after the last fault. */
  private static final int CALM_ROUNDS = 300;

  private final Schedule schedule;
  private final World world;
  private final Installs installs;
  private final MemberChanges members;
  private long clock;
  private long fences;

  Simulation(Schedule schedule) {
    this.schedule = schedule;
    this.world = new World(schedule.setup());
    world.checkAtOnce();
    this.members = new MemberChanges(world);
    this.installs = new Installs(world, (donor, random) -> crash(donor, random, false));
  }

  Coverage coverage() {
    return world.coverage();
  }

  /** Runs it all; throws what is found, a {@link Violation} or an exception of the protocol's. */
  void run() {
    SplittableRandom random = new SplittableRandom(schedule.seed());
    world.nodes().forEach(node -> node.start(random));
    for (Step step : schedule.steps()) {
      take(step);
      world.coverage().count(Event.STEPS);
    }
    Trace.print("calm");
    calm();
  }

  private void take(Step step) {
    Trace.print("%s", step);
    SplittableRandom random = new SplittableRandom(step.seed());
    SimulatedNode node = world.node(step);
    clock += random.nextInt(200);
    world.dismissLeaders();
    switch (step.action()) {
      case NETWORK -> {
        int log = random.nextInt(world.logs().logs());
        if (world.logs().log(log).leader().isEmpty() && random.nextInt(3) == 0) {
          world.elect(log, random);
        }
        for (int i = 0; i < 5; i++) {
          world.network().step(random);
        }
        if (schedule.setup().membersChange()) {
          members.step(random);
        }
      }
      case TRANSACTION -> transact(node, random);
      case SYNC -> {
        node.disk.sync();
        if (schedule.holds()) {
          hold(node);
        }
      }
      case ELECTION -> {
        elect(random);
        Strays.step(world, random);
      }
      case RECORD_BY_OTHER -> Strays.recordByOther(world, random);
      case CRASH, POWER_LOSS, DEATH, SUSPICION, KILL_INSIDE, CALL_FAILS, CUT -> {
        if (random.nextInt(100) < schedule.setup().faultPercent()) {
          fault(step, node, random);
        }
      }
      case START -> {
        if (!node.isUp() && !node.dead) {
          start(node, random);
        }
      }
      default -> {
        if (node.isUp()) {
          work(step, node, random);
        }
      }
    }
  }

  private void transact(SimulatedNode node, SplittableRandom random) {
    if (!node.dead && node.application.transact(random)) {
      Trace.print("  n%d writes, seq %d", node.id, node.disk.current().newestSeq);
    }
  }

  /** From now on the node applies nothing, or goes on. */
  private void hold(SimulatedNode node) {
    node.standsStill = !node.standsStill;
    world.coverage().count(Event.HOLDS, node.standsStill ? 1 : 0);
  }

  private void elect(SplittableRandom random) {
    int log = random.nextInt(world.logs().logs());
    Optional<RaftCopy> leader = world.logs().log(log).leader();
    if (leader.isEmpty() || random.nextInt(3) == 0) {
      world.elect(log, random);
    } else if (random.nextInt(3) == 0) {
      leader.get().stepDown();
      world.coverage().count(Event.LEADERLESS_LOGS);
    } else {
      leader.get().append(null); // an entry of Raft's own, such as those about its commit index
    }
  }

  private void start(SimulatedNode node, SplittableRandom random) {
    boolean othersSuffice = world.canSpare(node);
    if (node.restores.mustJoin() && !(othersSuffice && node.restores.join(random))) {
      return; // nobody could give it what it lacks
    }
    try {
      node.start(random);
      world.coverage().count(Event.RESTARTS);
      for (int log = 0; log < world.logs().logs(); log++) {
        node.deliver(log, random.nextLong(-1, world.logs().log(log).end() + 1));
      }
    } catch (OlderCopyException e) {
      noticed(node, e);
    } catch (Hazard.Killed | Hazard.Failure e) {
      node.stop(); // it is started again by whoever watches over it
    }
  }

  /** A part of the process does its work, and perhaps dies or fails in the middle of it. */
  private void work(Step step, SimulatedNode node, SplittableRandom random) {
    node.busy.clear();
    try {
      switch (step.action()) {
        case ORIGIN -> send(node);
        case DELIVER -> deliver(node, random);
        case DELIVER_AND_APPLY -> {
          deliver(node, random);
          apply(node);
        }
        case APPLY -> {
          apply(node);
          settle(node, random);
        }
        case FENCE -> fence(node);
        case INSTALL -> {
          if (!node.standsStill) {
            installs.step(node, random);
          }
        }
        case INTERLEAVE -> interleave(node, random);
        default -> throw new IllegalStateException("unknown step " + step);
      }
    } catch (OlderCopyException e) {
      noticed(node, e);
    } catch (Hazard.Killed e) {
      world.coverage().count(Event.KILLED_INSIDE);
      crash(node, random, random.nextInt(3) == 0);
    } catch (Hazard.Failure e) {
      world.coverage().count(Event.FAILED_CALLS);
    }
  }

  /** A node that was set back stops for good. */
  private void noticed(SimulatedNode node, OlderCopyException proof) {
    Trace.print("  n%d was set back", node.id);
    world.coverage().count(Event.SET_BACK_NOTICED);
    node.restores.noticed(proof);
    node.stop();
  }

  private void send(SimulatedNode node) {
    node.busy.add(Part.ORIGIN);
    Origin origin = node.life().origin();
    long epoch = origin.progress().epoch();
    origin.step(clock);
    upkeep(node);
    if (epoch != 0 && origin.progress().epoch() > epoch) {
      world.coverage().count(Event.REOPENED_EPOCHS);
    }
    node.busy.remove(Part.ORIGIN);
  }

  private void upkeep(SimulatedNode node) {
    Floor before = node.floors[0];
    node.life().upkeep().step(clock);
    world.coverage().count(Event.PURGES, node.floors[0].equals(before) ? 0 : 1);
  }

  /** While one thread of the process is at work, another has its turn. */
  private void interleave(SimulatedNode node, SplittableRandom random) {
    node.hazard.interleaveAfter(
        1 + random.nextInt(20),
        () -> {
          world.coverage().count(Event.INTERLEAVED_THREADS);
          Trace.print("  n%d: another thread", node.id);
          int turns = 1 + random.nextInt(3);
          for (int i = 0; i < turns; i++) {
            try {
              turn(node, random);
            } catch (Hazard.Failure e) {
              world.coverage().count(Event.FAILED_CALLS); // it fails that thread, not this one
            }
          }
        });
  }

  /** Any thread but those that are at work; the application waits for the write lock. */
  private void turn(SimulatedNode node, SplittableRandom random) {
    int turn = random.nextInt(4);
    if (turn == 0 && !node.busy.contains(Part.LOGS)) {
      deliver(node, random);
    } else if (turn == 1 && !node.life().machine().isWriting()) {
      transact(node, random);
    } else if (turn == 2 && !node.busy.contains(Part.APPLIER)) {
      apply(node);
    } else if (turn == 3 && !node.busy.contains(Part.ORIGIN)) {
      send(node);
    }
  }

  private void deliver(SimulatedNode node, SplittableRandom random) {
    if (node.unreachable == SimulatedNode.EVERYTHING) {
      return;
    }
    node.busy.add(Part.LOGS);
    for (int log = 0; log < world.logs().logs(); log++) {
      long from = node.life().logs().committed(new LogId(log));
      if (log != node.unreachable && random.nextInt(5) < 3) {
        node.deliver(log, random.nextLong(from, world.logs().log(log).end() + 1));
      }
    }
    node.busy.remove(Part.LOGS);
  }

  private void apply(SimulatedNode node) {
    if (node.standsStill) {
      return;
    }
    node.busy.add(Part.APPLIER);
    boolean more = node.life().applier().step();
    world.checker().stands(node.id, node.disk.current(), node.life().applier().state());
    if (!more && node.disk.current().position < node.life().logs().committed(LogId.ORDER)) {
      world.coverage().count(Event.WAITS_FOR_CHUNKS);
    }
    node.busy.remove(Part.APPLIER);
  }

  /** Now and then a node has been quiet for a while. */
  private void settle(SimulatedNode node, SplittableRandom random) {
    if (random.nextInt(4) == 0) {
      node.busy.add(Part.APPLIER);
      world.coverage().count(Event.ECHOES_SETTLED, node.life().applier().settle() ? 1 : 0);
      node.busy.remove(Part.APPLIER);
    }
  }

  private void fence(SimulatedNode node) {
    fences++;
    node.life()
        .origin()
        .propose(
            Fence.newBuilder()
                .setId("fence " + fences)
                .setVerify(VerifyFence.getDefaultInstance())
                .build());
  }

  private void fault(Step step, SimulatedNode node, SplittableRandom random) {
    switch (step.action()) {
      case CRASH -> crash(node, random, false);
      case POWER_LOSS -> crash(node, random, true);
      case KILL_INSIDE -> node.hazard.killAfter(1 + random.nextInt(30));
      case CALL_FAILS -> node.hazard.failAfter(1 + random.nextInt(30));
      case CUT -> cut(node, random);
      case SUSPICION -> Strays.suspect(world, node.id);
      case DEATH -> {
        long dead = world.nodes().stream().filter(other -> other.dead).count();
        boolean othersSuffice = world.canSpare(node);
        if (schedule.setup().nodesDie() && othersSuffice && dead < (world.nodes().size() - 1) / 2) {
          crash(node, random, random.nextBoolean());
          node.dead = true;
          world.coverage().count(Event.DEAD_NODES);
        }
      }
      default -> throw new IllegalStateException("unknown fault " + step);
    }
  }

  private void cut(SimulatedNode node, SplittableRandom random) {
    if (node.unreachable != SimulatedNode.NOTHING) {
      node.unreachable = SimulatedNode.NOTHING;
    } else if (random.nextInt(3) == 0) {
      node.unreachable = SimulatedNode.EVERYTHING;
      world.coverage().count(Event.CUT_OFF_NODES);
    } else {
      node.unreachable = random.nextInt(world.logs().logs());
      world.coverage().count(Event.STALLED_COPIES);
    }
  }

  private void crash(SimulatedNode node, SplittableRandom random, boolean powerLoss) {
    if (node.dead) {
      return;
    }
    Trace.print("  n%d dies%s", node.id, powerLoss ? " by power loss" : "");
    node.stop();
    world.coverage().count(powerLoss ? Event.POWER_LOSSES : Event.CRASHES);
    if (powerLoss) {
      var gone = node.disk.losePower(random, schedule.setup().sabotage());
      world.ledger().lost(gone);
      world.coverage().count(Event.LOST_COMMITS, gone.isEmpty() ? 0 : 1);
      // Where the others need this copy, its sectors arrived in their order.
      if (world.logs().lostPower(node.id, random) && world.canSpare(node)) {
        node.restores.loseDirectory();
        world.coverage().count(Event.DAMAGED_LOGS);
      }
    }
    boolean older = world.has(Setup.Ground.OLDER_DISKS);
    int luck = older ? random.nextInt(12, 24) : random.nextInt(100);
    MemoryFile before = node.disk.current();
    boolean hasSent = world.reference().hasAccepted(node.id);
    if (world.canSpare(node) && (hasSent || !older)) {
      node.restores.strike(luck, random);
    }
    for (int i = random.nextInt(3); i > 0; i--) {
      transact(node, random); // the application goes on before the process is back
    }
    // It may fill up an older copy, so that only the marks of the change log tell.
    boolean fillsUp = older && luck % 2 == 0 && node.disk.current().file == before.file;
    while (fillsUp && node.disk.current().newestSeq < before.newestSeq) {
      node.application.transact(List.of(random.nextInt(OpaqueRows.KEYS)), false);
    }
  }

  /** No more faults: within a bound everything is decided, applied and equal. */
  private void calm() {
    SplittableRandom random = new SplittableRandom(schedule.seed());
    for (SimulatedNode node : world.living()) {
      node.unreachable = SimulatedNode.NOTHING;
      node.standsStill = false;
      node.hazard.disarm();
      if (!node.isUp()) {
        start(node, random);
      }
    }
    if (random.nextInt(3) == 0) { // else their chunks expire
      world.nodes().stream().filter(n -> n.dead).forEach(n -> Strays.remove(world, n.id));
    }
    for (int round = 0; round < CALM_ROUNDS; round++) {
      world.dismissLeaders();
      calmRound(random);
      if (round > 5
          && members.areOver()
          && world.network().isEmpty()
          && world.living().stream().allMatch(node -> node.isUp() && node.isQuiet())) {
        Rest.check(world, world.living());
        return;
      }
    }
    throw new Violation(
        "not quiet after %d rounds: %s"
            .formatted(
                CALM_ROUNDS,
                world.living().stream()
                    .filter(SimulatedNode::isUp)
                    .map(SimulatedNode::describe)
                    .toList()));
  }

  private void calmRound(SplittableRandom random) {
    clock += 2_000;
    if (schedule.setup().membersChange()) {
      members.finish(random);
    }
    for (SimulatedNode node : world.living()) {

      if (!node.isUp()) {
        start(node, random);
      }
      guarded(
          node,
          () -> {
            node.life().origin().step(clock);
            upkeep(node);
          });
    }
    world.network().settle(world::mayLead);
    for (SimulatedNode node : world.living()) {
      guarded(
          node,
          () -> {
            for (int log = 0; log < world.logs().logs(); log++) {
              node.deliver(log, world.logs().log(log).end());
            }
            while (node.life().applier().step() || node.life().applier().settle()) {
              world.coverage().count(Event.STEPS);
            }
            node.disk.sync();
            installs.step(node, random);
          });
    }
    if (world.living().stream().allMatch(node -> node.isUp() && node.snapshotNeeded() < 0)) {
      world.living().forEach(SimulatedNode::giveUpDonation); // nobody asks any more
    }
  }

  private void guarded(SimulatedNode node, Runnable part) {
    if (node.isUp()) {
      try {
        part.run();
      } catch (OlderCopyException e) {
        noticed(node, e);
      }
    }
  }
}
