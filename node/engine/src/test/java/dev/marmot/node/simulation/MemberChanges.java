package dev.marmot.node.simulation;

import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.sqlite.ReplicaState;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Servers come, take the place of dead ones and are removed: one log after the other, the order log
 * first for who comes and last for who goes, and asked for until all is done, as the cluster's
 * commands do. Confined to the simulation's thread.
 */
final class MemberChanges {
  private static final int MOST_LATER = 2;
  private static final int MOST_ROUNDS = 20;
  private static final int MOST_ROUNDS_ASKED = 100;

  private final World world;
  private final RemovedNodes removed;
  private Optional<Question> question = Optional.empty();
  private Optional<Change> present = Optional.empty();

  /**
   * Whether a node may go, as another one is asked.
   *
   * @param mark where the file of the one that is asked must stand
   */
  private record Question(
      SimulatedNode node,
      SimulatedNode asked,
      SimulatedLogs logs,
      CompletableFuture<LogPosition> mark) {
    private boolean isAnswered() {
      return mark.isDone() && asked.disk.current().position >= mark.join().index();
    }
  }

  /** Who comes, or goes. */
  private record Change(SimulatedNode node, boolean goes) {
    private long wanted(RaftGroup log) {
      long others = log.members().voters().now() & ~Voters.allOf(node.id);
      return goes ? others : others | Voters.bit(log.copy(node.id).name());
    }

    private boolean isDone(RaftGroup log) {
      return log.members().voters().equals(new Voters(wanted(log), 0));
    }
  }

  MemberChanges(World world) {
    this.world = world;
    this.removed = new RemovedNodes(world);
  }

  /** Goes on with a change, or begins one now and then; some node asks whether it was removed. */
  void step(RandomGenerator random) {
    if (present.isPresent()) {
      goOn(present.get(), random);
    } else if (question.isPresent()) {
      goOn(question.get(), random);
    } else if (removesDonors()) {
      donor().ifPresent(node -> ask(new Change(node, true)));
    } else if (random.nextInt(3) == 0) {
      begin(random);
    }
    List<SimulatedNode> nodes = world.living().stream().filter(SimulatedNode::isUp).toList();
    if (!nodes.isEmpty()) {
      removed.look(nodes.get(random.nextInt(nodes.size())), random);
    }
  }

  /** No new change; what was begun is finished, and who waits to be a member becomes one. */
  void finish(RandomGenerator random) {
    endQuestion();
    if (present.isEmpty()) {
      admit();
    }
    present.ifPresent(change -> goOn(change, random));
    world.living().stream().filter(SimulatedNode::isUp).forEach(node -> removed.look(node, random));
  }

  boolean areOver() {
    return present.isEmpty()
        && world.living().stream().allMatch(node -> world.logs().isMember(node.id));
  }

  private void begin(RandomGenerator random) {
    if (admit()) {
      return;
    }
    switch (random.nextInt(5)) {
      case 0 -> {
        if (world.nodes().size() < world.setup().nodes() + MOST_LATER) {
          world.add().start(random);
          world.coverage().count(Event.SERVERS_ADDED);
        }
      }
      case 1 ->
          world.nodes().stream()
              .filter(node -> node.dead && !isRemoved(node))
              .findFirst()
              .ifPresent(this::replace);
      default -> {
        List<SimulatedNode> nodes = world.nodes();
        SimulatedNode any = nodes.get(random.nextInt(nodes.size()));
        SimulatedNode node = random.nextBoolean() ? any : farthest();
        if (world.logs().log(LogId.ORDER.number()).isMember(node.id)) {
          askWhetherMayGo(node, random);
        }
      }
    }
  }

  /** Whoever perhaps has what nobody else has. */
  private SimulatedNode farthest() {
    return world.living().stream()
        .max(Comparator.comparingLong(node -> node.disk.current().position))
        .orElseThrow();
  }

  /** As the production code asks, when an operator wants a node to go, and asks any other. */
  private void askWhetherMayGo(SimulatedNode node, RandomGenerator random) {
    List<SimulatedNode> ready =
        others(node).filter(other -> other.life().origin().progress().ready()).toList();
    if (ready.isEmpty()) {
      return;
    }
    // A removal takes less time than the entries last that are kept for nodes that lag.
    world.logs().keepAll(true);
    SimulatedNode asked = ready.get(random.nextInt(ready.size()));
    SimulatedLogs logs = asked.life().logs();
    CompletableFuture<LogPosition> mark = new CompletableFuture<>();
    world.network().propose(logs, LogId.ORDER.number(), EntryBuilder.order(List.of()), mark);
    question = Optional.of(new Question(node, asked, logs, mark));
  }

  private void goOn(Question current, RandomGenerator random) {
    if (random.nextInt(MOST_ROUNDS_ASKED) == 0) {
      endQuestion();
    } else if (!current.logs.alive() || current.mark.isCompletedExceptionally()) {
      askWhetherMayGo(current.node, random);
    } else if (current.isAnswered()) {
      endQuestion();
      ask(new Change(current.node, true));
    }
  }

  private void endQuestion() {
    if (question.isPresent()) {
      world.logs().keepAll(false);
      question = Optional.empty();
    }
  }

  private Stream<SimulatedNode> others(SimulatedNode node) {
    return world.living().stream().filter(other -> other != node && other.isUp());
  }

  private boolean removesDonors() {
    return world.setup().sabotage().contains(Sabotage.DONORS_ARE_REMOVED);
  }

  /** The only node that can give the others what their logs have no more. */
  private Optional<SimulatedNode> donor() {
    return world.living().stream()
        .filter(node -> world.logs().isMember(node.id))
        .filter(node -> others(node).noneMatch(other -> other.snapshotNeeded() < 0))
        .max(Comparator.comparingLong(node -> node.disk.current().position));
  }

  /** A server that is up and no member asks to be one; whether any does. */
  private boolean admit() {
    Optional<SimulatedNode> waiting =
        world.living().stream()
            .filter(node -> node.isUp() && !isRemoved(node) && !world.logs().isMember(node.id))
            .findFirst();
    waiting.ifPresent(node -> ask(new Change(node, false)));
    return waiting.isPresent();
  }

  private void replace(SimulatedNode dead) {
    dead.dead = false;
    dead.restores.replaced();
    world.coverage().count(Event.SERVERS_REPLACED);
  }

  /** Nobody asks for members who could not decide. */
  private void ask(Change change) {
    IntPredicate there =
        node -> {
          SimulatedNode one = world.nodes().get(node - 1);
          return !one.dead
              && (change.goes
                  ? one.isUp() || removesDonors()
                  : one.isWhole() || one == change.node);
        };
    logs(change).forEach(log -> log.want(change.wanted(log)));
    boolean few = logs(change).stream().anyMatch(log -> Long.bitCount(change.wanted(log)) < 2);
    if (few || !world.logs().suffice(there)) {
      end(change);
    } else {
      Trace.print("  n%d %s the cluster", change.node.id, change.goes ? "leaves" : "joins");
      present = Optional.of(change);
      world.logs().keepAll(change.goes);
    }
  }

  private void end(Change change) {
    present = Optional.empty();
    world.logs().keepAll(false);
    logs(change).forEach(log -> log.want(0));
  }

  private List<RaftGroup> logs(Change change) {
    int last = world.logs().logs() - 1;
    return IntStream.rangeClosed(0, last)
        .mapToObj(log -> world.logs().log(change.goes ? last - log : log))
        .toList();
  }

  private void goOn(Change change, RandomGenerator random) {
    SimulatedNode node = change.node;
    boolean begun = logs(change).stream().anyMatch(log -> log.isChanging() || change.isDone(log));
    if (change.goes ? !begun && random.nextInt(MOST_ROUNDS) == 0 : node.dead) {
      end(change); // the time for it is over, or whoever wanted it is
      return;
    }
    logs(change).forEach(log -> log.want(change.wanted(log)));
    for (RaftGroup log : logs(change)) {
      if (!change.isDone(log)) {
        log.leader().ifPresent(leader -> ask(log, leader, change, random));
        return;
      }
    }
    if (change.goes && !isRemoved(node)) {
      if (random.nextInt(4) == 0) {
        Strays.remove(world, node.id);
      }
      return;
    }
    if (change.goes) {
      world.coverage().count(Event.MEMBERS_REMOVED);
      removed.tell(node);
    }
    end(change);
  }

  /** A leader that goes leads elsewhere first, if that can be had. */
  private static void ask(RaftGroup log, RaftCopy leader, Change change, RandomGenerator random) {
    if (change.goes && leader.node() == change.node.id && random.nextInt(3) != 0) {
      leader.stepDown();
    } else {
      leader.change().ask(change.wanted(log));
    }
  }

  private boolean isRemoved(SimulatedNode node) {
    return world.reference().minEpoch(node.id) == ReplicaState.REMOVED;
  }
}
