package dev.marmot.node.simulation.cluster;

import dev.marmot.node.replication.lease.LeaseRule;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.simulation.SimulatedRaft;
import dev.marmot.node.simulation.oracle.ApplicationClock;
import dev.marmot.node.simulation.oracle.Applications;
import dev.marmot.node.simulation.oracle.Finding;
import dev.marmot.node.simulation.oracle.RunLog;
import dev.marmot.node.simulation.oracle.Workload;
import dev.marmot.proto.v1.Epoch;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.sqlite.EpochNumber;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * Runs one schedule (docs/internals/testing.md#the-simulator). In each round the applications write
 * while faults strike; then the faults end, the cluster must become idle, and the oracle judges it.
 */
final class Simulator implements AutoCloseable {
  private static final int ROUNDS = 8;
  private static final int SHARDS = 4;
  private static final int LOCK_RACES = 20;

  /** Simulated seconds within which a healed cluster must be idle. */
  private static final int RECOVERY_SECONDS = 100;

  private final Mix mix;
  private final RunLog log;
  private final RandomGenerator random;
  private final SimulatedRaft raft = new SimulatedRaft(Applications.NODES, SHARDS);
  private final Applications applications;
  private final List<SqliteServer> servers = new ArrayList<>();
  private final WriterRoles roles;
  private Set<Workload> workloads = Set.of();
  private List<Fault> faults = List.of();

  /** In rounds with failovers. */
  private Optional<Elections> elections = Optional.empty();

  /** With every other seed, the nodes' clocks differ by more than a round takes. */
  private static ApplicationClock clock(long seed) {
    ApplicationClock clock = new ApplicationClock(1_000);
    SplittableRandom skews = new SplittableRandom(seed);
    for (int id = 1; id <= Applications.NODES && seed % 2 == 1; id++) {
      clock.skew(id, skews.nextInt(-500, 500));
    }
    return clock;
  }

  /**
   * @param directory an empty one
   */
  Simulator(Mix mix, Path directory, RunLog log) {
    this.mix = mix;
    this.log = log;
    random = new SplittableRandom(mix.seed());
    List<Path> files =
        IntStream.rangeClosed(1, Applications.NODES)
            .mapToObj(id -> directory.resolve("n" + id + ".db"))
            .toList();
    applications = new Applications(files, mix.workloads(), random, log);
    applications.use(clock(mix.seed()));
    for (int id = 1; id <= files.size(); id++) {
      servers.add(
          new SqliteServer(id, files.get(id - 1), raft.member(id), mix, applications, random, log));
    }
    roles = new WriterRoles(servers, raft, applications, log);
  }

  /** Returns the unexpected findings of the first round that has any. */
  List<Finding> run() {
    recover();
    List<Finding> findings = List.of();
    for (int round = 1; round <= ROUNDS && findings.isEmpty(); round++) {
      workloads = new TreeSet<>(mostOf(mix.workloads()));
      faults = mostOf(mix.faults());
      log.note("round " + round + ", faults: " + faults);
      applications.begin(workloads, roles.primary());
      servers.forEach(it -> it.raceLocks(faults.contains(Fault.LOCK_RACE) ? LOCK_RACES : 0));
      if (faults.contains(Fault.FAILOVER) && mix.workloads().contains(Workload.MODE_SWITCHES)) {
        elections =
            Optional.of(
                new Elections(
                    servers,
                    raft,
                    applications.round(),
                    random,
                    log,
                    mix.leftOut(LeaseRule.class)));
      }
      int steps = 50 << random.nextInt(4);
      for (int i = 0; i < steps; i++) {
        advance(Duration.ofMillis(random.nextInt(60)));
        step(any(servers));
      }
      log.count("steps", steps);
      recover();
      elections = Optional.empty();
      findings = applications.judge();
    }
    raft.events().forEach(log::count);
    return findings;
  }

  private void step(SqliteServer server) {
    int choice = random.nextInt(100);
    if (choice < 16) {
      (roles.primary() == 0 || choice < 6 ? server : servers.get(roles.primary() - 1)).write();
    } else if (choice < 18) {
      server.race();
    } else if (choice < 36) {
      network();
    } else if (choice < 40) {
      disturb(server);
    } else if (server.isUp()) {
      server.run(process -> work(server, process));
    } else if (random.nextInt(4) == 0) {
      server.start();
    }
  }

  private void network() {
    if (faults.contains(Fault.LOSSY_NETWORK) && random.nextInt(3) > 0) {
      for (int i = random.nextInt(12); i >= 0; i--) {
        raft.step(random);
      }
    } else {
      raft.settle();
    }
  }

  /** One of the node's threads takes a step. */
  private void work(SqliteServer server, SqliteProcess process) {
    switch (random.nextInt(16)) {
      case 0, 1, 2, 3, 4, 5 -> process.send(server.time.millis());
      case 6, 7, 8, 9, 10, 11 -> {
        server.raft.deliverSome(random);
        if (random.nextInt(8) == 0 || process.store.schema().settled()) {
          process.apply();
          server.confirm();
        }
      }
      case 12 -> process.applier.settle();
      case 13 -> {
        server.time.runBackground();
        if (!hasSlowMirror(server)) {
          process.followLog(server.time.millis() % 2 == 0);
        }
      }
      case 14 -> fetchSnapshot(server);
      default -> {
        roles.step(server);
        peer(server).ifPresent(other -> process.learnFrom(other.process()));
      }
    }
  }

  private boolean hasSlowMirror(SqliteServer server) {
    return server.id == 1 && faults.contains(Fault.SLOW_DISKS);
  }

  private void disturb(SqliteServer server) {
    if (random.nextInt(3) == 0) {
      server.raft.reconnect();
    }
    if (workloads.contains(Workload.MODE_SWITCHES) && random.nextInt(5) == 0) {
      boolean toAll = roles.primary() != 0 && random.nextBoolean();
      roles.switchTo(toAll ? servers.get(roles.primary() - 1) : server, false);
    } else if (!faults.isEmpty() && server.isUp()) {
      Fault fault = any(faults);
      server.note("fault: " + fault);
      log.count("fault: " + fault, strike(fault, server) ? 1 : 0);
    }
  }

  /** Returns false if the cluster is not in a state for this fault. */
  private boolean strike(Fault fault, SqliteServer server) {
    switch (fault) {
      case CLEAN_STOP -> {
        server.run(SqliteProcess::finish);
        server.kill();
      }
      case KILL -> server.kill();
      case KILL_INSIDE -> server.process().interrupted.at(1 + random.nextInt(10));
      case POWER_LOSS ->
          (random.nextInt(5) == 0 ? servers : List.of(server)).forEach(SqliteServer::losePower);
      case FAILED_CALL -> server.process().interrupted.failAt(1 + random.nextInt(6));
      case PARTITION -> server.raft.isolate();
      case STALLED_LOG -> server.raft.stallLog(random);
      case UNREADABLE_LOG -> server.raft.reopenLog(random);
      case ELECTION -> raft.elect(random);
      case LOSSY_NETWORK -> raft.step(random);
      case LOCK_RACE -> server.raceLocks(LOCK_RACES);
      case SLOW_DISKS -> raft.slowDisks(true);
      case COMPACTION -> {
        raft.compact(true);
        server.raft.isolate();
      }
      case EXPIRED_EPOCH -> {
        long live = server.process().applier.state().minEpochOf(server.id);
        Epoch.Builder ending =
            Epoch.newBuilder().setOrigin(server.id).setEpoch(EpochNumber.ending(live));
        raft.propose(EntryBuilder.order(List.of(OrderItem.newBuilder().setEpoch(ending).build())));
      }
      case LOST_DISK -> {
        return replace(server);
      }
      case FAILOVER -> {
        if (roles.primary() != 0 && elections.isPresent()) {
          elections.get().cutLinks(servers.get(roles.primary() - 1));
          return true;
        }
        return workloads.contains(Workload.MODE_SWITCHES) && roles.switchTo(server, true);
      }
    }
    return true;
  }

  /** A cluster survives the loss of one disk only while the other nodes have everything. */
  private boolean replace(SqliteServer server) {
    boolean spare =
        !roles.isSwitching()
            && servers.stream()
                .allMatch(
                    it ->
                        it == server
                            || (it.raft.isComplete() && it.process().isIdleAt(raft.position())));
    Optional<Snapshot> snapshot =
        peer(server).filter(it -> spare).flatMap(it -> it.process().donate());
    if (snapshot.isPresent()) {
      server.replaceWith(snapshot.get());
      roles.step(server);
    }
    return snapshot.isPresent();
  }

  private void fetchSnapshot(SqliteServer server) {
    SqliteProcess process = server.process();
    OptionalLong needed = process.snapshotNeeded();
    Optional<SqliteProcess> donor =
        peer(server)
            .map(SqliteServer::process)
            .filter(
                it ->
                    it.position() >= needed.orElse(Long.MAX_VALUE)
                        && !it.applier.fencing().isDue());
    boolean slow = faults.contains(Fault.SLOW_DISKS) && random.nextBoolean();
    Optional<Snapshot> snapshot = donor.filter(it -> !slow).flatMap(SqliteProcess::donate);
    process.skips.donorWaits(donor.isPresent() && snapshot.isEmpty() ? donor.get().position() : -1);
    boolean rollback = process.applier.fencing().isDue();
    if (snapshot.isPresent() && process.install(snapshot.get())) {
      server.note("installs a snapshot");
      log.count(rollback ? "rollbacks" : "snapshots installed", 1);
    }
  }

  /** One of the other servers, if this one reaches it. */
  private Optional<SqliteServer> peer(SqliteServer of) {
    return Optional.of(any(servers.stream().filter(it -> it != of).toList()))
        .filter(it -> it.isReachable() && of.isReachable());
  }

  /** Ends the faults, and lets the nodes work until all are idle. */
  private void recover() {
    log.note("faults end");
    raft.compact(false);
    raft.slowDisks(false);
    elections.ifPresent(Elections::heal);
    servers.forEach(SqliteServer::heal);
    for (int second = 0; second < RECOVERY_SECONDS; second++) {
      advance(Duration.ofSeconds(1));
      servers.forEach(it -> it.run(process -> process.send(it.time.millis())));
      raft.settle();
      servers.forEach(it -> it.run(process -> catchUp(it, process)));
      if (second == RECOVERY_SECONDS / 2) {
        roles.keepUnsentIfAllWait();
      }
      if (isIdle()) {
        servers.forEach(it -> it.process().endDonation());
        servers.forEach(SqliteServer::synced);
        servers.forEach(it -> it.process().checkMirror());
        return;
      }
    }
    throw new AssertionError("not idle at position " + raft.position() + ": " + servers);
  }

  private void catchUp(SqliteServer server, SqliteProcess process) {
    server.raft.deliverAll();
    while (process.apply() || process.applier.settle()) {
      applications.read(server.id);
    }
    server.confirm();
    if (!hasSlowMirror(server) || process.isIdleAt(raft.position())) {
      process.followLog(true);
    }
    fetchSnapshot(server);
    roles.step(server);
  }

  private boolean isIdle() {
    List<SqliteReplicaStore> stores = servers.stream().map(it -> it.process().store).toList();
    return raft.isIdle()
        && servers.stream().allMatch(it -> it.process().isIdleAt(raft.position()))
        && elections.map(it -> it.isServed(stores.get(0).state().writers())).orElse(true)
        && stores.stream().noneMatch(it -> UncertainTables.compare(it, stores))
        && !roles.isSwitching();
  }

  private void advance(Duration time) {
    servers.forEach(server -> server.time.sleep(time));
    elections.ifPresent(it -> it.advance(time));
  }

  /**
   * A round leaves some out, so that an expected failure cannot hide the others for a whole seed.
   */
  private <T> List<T> mostOf(Set<T> all) {
    return all.stream().filter(it -> random.nextInt(3) > 0).toList();
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  @Override
  public void close() {
    servers.forEach(SqliteServer::kill);
    applications.close();
  }
}
