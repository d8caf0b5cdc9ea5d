package dev.marmot.node.simulation;

import dev.marmot.node.replication.order.EpochHistory;
import dev.marmot.node.replication.order.KnownLives;
import dev.marmot.node.replication.order.OlderCopyCheck;
import dev.marmot.node.replication.order.OlderCopyException;
import dev.marmot.node.replication.order.StartNumber;
import dev.marmot.node.replication.order.Starts;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.proto.v1.KnownLife;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Older images of a server's disk that take the place of the newest one, parts of it that are gone,
 * and how the server comes back from that. Confined to the simulation's thread.
 */
final class Restores {
  private final SimulatedNode node;
  private final World world;
  private final SimulatedEpochs epochs;
  private final Images images = new Images();

  /** Number of the last start, as the file says it, and as the raft directory does. */
  private long fileStart;

  private long directoryStart;

  /** Something was put back, and the node may find out. */
  private boolean wasSetBack;

  /** It was set back, and has neither found out nor got over it. */
  private boolean inDoubt;

  /** What other nodes said of their starts; a process knows it until it ends. */
  private final Map<Integer, KnownLife> heard = new HashMap<>();

  /** It starts as a new member, or not at all. */
  private boolean mustJoin;

  /** Its raft directory is lost or too old, its file is not. */
  private boolean keepsFile;

  Restores(SimulatedNode node, World world, SimulatedEpochs epochs) {
    this.node = node;
    this.world = world;
    this.epochs = epochs;
  }

  /** What every start does before a raft log is opened. */
  void start(RandomGenerator random) {
    if (!world.setup().sabotage().contains(Sabotage.OLDER_DIRECTORIES_START)) {
      check(random);
    }
    images.take(
        new Images.Image(
            node.disk.durable(),
            epochs.history(),
            directoryStart,
            List.of(node.floors),
            world.logs().images(node.id)));
    directoryStart = Math.max(directoryStart, fileStart) + 1;
    fileStart = directoryStart;
    heard.clear();
    for (SimulatedNode other : world.donors(node, -1)) {
      other.restores.heard.put(node.id, said());
      heard.put(other.id, other.restores.said());
    }
  }

  private void check(RandomGenerator random) {
    Optional<String> refusal =
        new Starts(Optional.of(new StartNumber(directoryStart, 0)), Optional.empty())
            .refusal(
                node.id,
                Path.of("file"),
                Path.of("directory"),
                Optional.of(new StartNumber(fileStart, 0)));
    if (refusal.isPresent()) {
      keepsFile = !inDoubt();
      throw new OlderCopyException(refusal.get());
    }
    if (world.setup().sabotage().contains(Sabotage.OLDER_COPIES_GO_ON)) {
      return;
    }
    Optional<String> proof = random.nextInt(4) == 0 ? told() : Optional.empty(); // else too late
    if (proof.isPresent()) {
      throw new OlderCopyException(proof.get());
    }
  }

  /** What the others who are there know of a life that this disk has forgotten. */
  private Optional<String> told() {
    MemoryFile file = node.disk.current();
    OlderCopyCheck check =
        new OlderCopyCheck(
            node.id,
            file.state(),
            file.newestSeq,
            node::mark,
            epochs.load(),
            node::hasOpened,
            node::isForeign);
    KnownLives lives = new KnownLives(node.id, "", file.file, directoryStart, check);
    return world.donors(node, -1).stream()
        .flatMap(other -> lives.refusal(other.restores.known(node.id)).stream())
        .findFirst();
  }

  private KnownLife known(int other) {
    ReplicaState state = node.disk.current().state();
    LastApplied last = state.lastOf(other);
    return KnownLife.newBuilder(heard.getOrDefault(other, KnownLife.getDefaultInstance()))
        .setEpoch(state.minEpochOf(other))
        .setLastEpoch(last.epoch())
        .setLastNumber(last.number())
        .setMaxSeq(last.maxSeq())
        .setNewestSeq(last.newest().seq())
        .setMark(last.newest().mark())
        .setFile(last.file())
        .build();
  }

  private KnownLife said() {
    return KnownLife.newBuilder()
        .setStartFile(node.disk.current().file)
        .setStart(directoryStart)
        .build();
  }

  /**
   * Perhaps something happens to the disk; the others have all that this one may lose.
   *
   * @param luck drawn from 0 to 99
   */
  void strike(int luck, RandomGenerator random) {
    if (luck < 6) {
      loseDirectory();
      world.coverage().count(Event.LOST_LOG_COPIES);
    } else if (luck < 12) {
      node.replaceFile();
      world.ledger().fileLost(node.id);
      world.coverage().count(Event.LOST_FILES);
    } else if (luck < 22 && world.mayGoBack()) {
      goBack(luck, random);
    }
  }

  private void goBack(int luck, RandomGenerator random) {
    if (luck < 15) {
      server(random);
      world.coverage().count(Event.SET_BACK);
    } else if (luck < 19) {
      world.coverage().count(Event.FILES_SET_BACK, file(random) ? 1 : 0);
    } else {
      world.coverage().count(Event.LOGS_SET_BACK, directory(random) ? 1 : 0);
    }
  }

  /** An older copy of the file takes its place; false when there is none. */
  boolean file(RandomGenerator random) {
    MemoryFile before = node.disk.current();
    if (!node.disk.setBack(random)) {
      return false;
    }
    MemoryFile after = node.disk.current();
    Trace.print("  n%d has an older file, of %d", node.id, after.position);
    Violation.check(before.file == after.file, "n%d got a file of another life", node.id);
    world.ledger().setBack(node.id, after);
    doubt();
    return true;
  }

  /**
   * File and epochs are set back to what they were before an earlier start, as by a snapshot of the
   * whole server. The copies of the logs are not: what they lack, they would fetch.
   */
  void server(RandomGenerator random) {
    Images.Image image = images.pick(random);
    world.ledger().setBack(node.id, image.file());
    node.disk.putBack(image.file());
    epochs.putBack(image.epochs());
    Trace.print("  n%d is set back to %d, %s", node.id, image.file().position, image.epochs());
    doubt();
  }

  /** The raft directory alone is what it was before an earlier start; false without an image. */
  private boolean directory(RandomGenerator random) {
    Optional<Images.Image> picked = images.pickWithLogs(random);
    if (picked.isEmpty()) {
      return false;
    }
    Images.Image image = picked.get();
    Trace.print("  n%d has an older directory, %s", node.id, image.epochs());
    epochs.putBack(image.epochs());
    directoryStart = image.start();
    for (int log = 0; log < node.floors.length; log++) {
      node.floors[log] = image.floors().get(log);
    }
    world.logs().putBack(node.id, image.logs());
    wasSetBack = true;
    return true;
  }

  /** The raft directory is gone, or has to be given up. */
  void loseDirectory() {
    node.loseCopies();
    mustJoin = true;
    keepsFile = !inDoubt();
  }

  /** Another server takes the place of one that is gone for ever; it brings nothing. */
  void replaced() {
    mustJoin = true;
    keepsFile = false;
  }

  private void doubt() {
    wasSetBack = true;
    inDoubt = true;
  }

  boolean mustJoin() {
    return mustJoin;
  }

  /** Whether nothing was put back that the node has neither noticed nor got over. */
  boolean areOver() {
    return !inDoubt() && !mustJoin && directoryStart == fileStart;
  }

  private boolean inDoubt() {
    return inDoubt &= !node.isUp() || !node.life().origin().progress().ready();
  }

  /** The process has found out that it was set back. */
  void noticed(RuntimeException proof) {
    Trace.print("  n%d notices: %s", node.id, proof);
    if (!wasSetBack) {
      throw proof; // it must not say so of a disk that is what it was
    }
    mustJoin = true;
  }

  /**
   * It comes back without its copies of the logs, and with a new file unless that was not the
   * fault. What epochs it opened, it has from another member, who may not know the newest.
   */
  boolean join(RandomGenerator random) {
    List<SimulatedNode> members = world.donors(node, -1);
    if (members.isEmpty() || node.unreachable == SimulatedNode.EVERYTHING) {
      return false;
    }
    ReplicaState known = members.get(random.nextInt(members.size())).disk.current().state();
    long epoch = known.minEpochOf(node.id);
    long last = known.lastOf(node.id).epoch();
    long newest = epoch == ReplicaState.REMOVED ? last : Math.max(epoch, last);
    epochs.putBack(
        world.setup().sabotage().contains(Sabotage.SUCCESSORS_COUNT_ON)
            ? new EpochHistory(EpochHistory.UNKNOWN, List.of(newest))
            : EpochHistory.after(newest));
    if (!keepsFile) {
      node.replaceFile();
      world.ledger().fileLost(node.id);
      wasSetBack = false;
      inDoubt = false;
    }
    node.loseCopies();
    images.clear();
    directoryStart = fileStart;
    mustJoin = false;
    keepsFile = false;
    return true;
  }
}
