package dev.marmot.node.backup.feed;

import dev.marmot.node.feed.sink.SinkSpec;
import dev.marmot.node.replication.Loop;
import dev.marmot.proto.v1.SinkState;
import dev.marmot.proto.v1.SinkTurn;
import dev.marmot.proto.v1.TurnsReply;
import dev.marmot.proto.v1.TurnsRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the leader of the order log once a second which sinks this node feeds, and does so
 * (docs/internals/backups.md#the-feed). Thread-safe; works on a thread of its own.
 */
final class Duties implements AutoCloseable {
  static final PeerMethod<TurnsRequest, TurnsReply> TURNS =
      new PeerMethod<>("feed-turns", TurnsRequest.parser(), TurnsReply.parser());

  private static final Logger log = LoggerFactory.getLogger(Duties.class);
  private static final Duration EVERY = Duration.ofSeconds(1);

  /** A sink that nobody took for so long is one that nobody can. */
  private static final Duration ORPHANED = Turns.LEASE.multipliedBy(2);

  private final RetainedChanges parts;
  private final RaftNode raft;
  private final Optional<Archivist> archivist;
  private final Function<SinkSpec, Duty.Labour> delivery;
  private final Loop loop;
  private final Map<String, Duty> running = new HashMap<>();
  private final Map<String, Long> fedNanos = new ConcurrentHashMap<>();
  private long grantedNanos = System.nanoTime();
  private volatile List<SinkTurn> turns = List.of();

  /**
   * A sink as this node sees it. Immutable.
   *
   * @param obstacle why this node cannot feed it; empty when it can
   */
  record Candidate(SinkState state, String target, String obstacle, Duty.Labour labour) {}

  Duties(
      RetainedChanges parts,
      RaftNode raft,
      Optional<Archivist> archivist,
      Function<SinkSpec, Duty.Labour> delivery) {
    this.parts = parts;
    this.delivery = delivery;
    this.raft = raft;
    this.archivist = archivist;
    this.loop = new Loop(parts.config().self() + "-feed", this::round);
  }

  void start() {
    loop.start();
  }

  long checkedMillis() {
    return archivist.map(Archivist::checkedMillis).orElse(0L);
  }

  /** An operator has changed something. */
  void wake() {
    loop.wake();
  }

  /** Who feeds a sink, for all that was heard last. */
  Optional<SinkTurn> turn(String name) {
    return turns.stream().filter(turn -> turn.getName().equals(name)).findFirst();
  }

  boolean isOrphaned(String name) {
    return System.nanoTime() - fedNanos.computeIfAbsent(name, first -> System.nanoTime())
        > ORPHANED.toNanos();
  }

  /** All sinks of which this node knows what they are, by name. */
  Map<String, Candidate> candidates() {
    Map<String, Candidate> all = new TreeMap<>();
    for (SinkState state : parts.book().states().getSinksList()) {
      if (!state.getDefinition().isEmpty() && !state.getRemoved()) {
        all.put(state.getName(), candidate(state, () -> SinkSpec.parse(state.getDefinition())));
      }
    }
    parts
        .config()
        .feed()
        .sinks()
        .forEach(
            spec -> all.put(spec.name(), candidate(parts.book().get(spec.name()), () -> spec)));
    archivist.ifPresent(
        keeper -> {
          SinkState state = parts.book().get(Archivist.NAME);
          // Another node may go on without a gap; if none does, a new snapshot closes it.
          boolean anyhow =
              !state.hasPosition()
                  || isOrphaned(Archivist.NAME)
                  || turn(Archivist.NAME)
                      .filter(turn -> turn.getNode() == parts.self())
                      .isPresent();
          String target = parts.config().feed().store().orElseThrow().archive().store().toString();
          all.put(
              Archivist.NAME,
              new Candidate(
                  state, target, anyhow ? parts.waiting() : obstacle(state), keeper::run));
        });
    return all;
  }

  private Candidate candidate(SinkState state, Supplier<SinkSpec> definition) {
    Duty.Labour labour = duty -> delivery.apply(definition.get()).run(duty);
    try {
      SinkSpec spec = definition.get();
      var unused = parts.config().feed().hashKey(spec);
      return new Candidate(
          state,
          spec.target(),
          spec.mayRunOn(parts.self()) ? obstacle(state) : "it is bound to another node",
          labour);
    } catch (IllegalArgumentException e) { // another node may have what it needs
      return new Candidate(state, "", String.valueOf(e.getMessage()), labour);
    }
  }

  private String obstacle(SinkState state) {
    return parts
        .span()
        .filter(span -> state.hasPosition() && state.getPosition() < span.oldest())
        .map(
            span ->
                ("the changes that it needs are no longer retained; start it again with `marmot"
                        + " feed replay %s --from snapshot`")
                    .formatted(state.getName()))
        .orElseGet(parts::waiting);
  }

  private long round() {
    ask(
        candidates().values().stream()
            .filter(one -> one.obstacle().isEmpty())
            .map(one -> one.state().getName())
            .toList());
    Map<String, Candidate> mine = candidates(); // with what the leader has told
    mine.keySet()
        .removeIf(name -> turn(name).filter(turn -> turn.getNode() == parts.self()).isEmpty());
    for (Duty duty : List.copyOf(running.values())) {
      Candidate now = mine.get(duty.sink().getName());
      if (now == null || now.state().getVersion() != duty.sink().getVersion()) {
        running.remove(duty.sink().getName());
        duty.close();
      }
    }
    mine.forEach(
        (name, one) ->
            running.computeIfAbsent(
                name, none -> new Duty(parts.config().self(), one.state(), one.labour())));
    parts.book().save();
    return EVERY.toMillis();
  }

  private void ask(List<String> able) {
    TurnsRequest.Builder request =
        TurnsRequest.newBuilder()
            .setNode(parts.self())
            .setKnown(parts.book().states())
            .addAllAble(able);
    running.forEach(
        (name, duty) ->
            request.addFeeding(
                SinkTurn.newBuilder().setName(name).setNode(parts.self()).setError(duty.error())));
    long asked = System.nanoTime();
    Optional<NodeId> leader = raft.status().stream().findFirst().flatMap(LogStatus::leader);
    try {
      if (leader.isPresent()) {
        TurnsReply reply = TURNS.call(raft.to(leader.get()), request.build(), EVERY).join();
        parts.book().merge(reply.getKnown());
        turns = reply.getTurnsList();
        turns.forEach(turn -> fedNanos.put(turn.getName(), asked));
        grantedNanos = asked;
      }
    } catch (CompletionException e) {
      log.atDebug().addKeyValue("reason", Failures.reason(e)).log("sink assignments not received");
    }
    if (System.nanoTime() - grantedNanos > Turns.LEASE.minus(EVERY).toNanos()) {
      turns = List.of();
    }
  }

  /** Another node goes on at once, and exactly where this one stopped. */
  @Override
  public void close() {
    loop.close();
    if (!running.isEmpty()) {
      running.values().forEach(Duty::close);
      ask(List.of());
      parts.book().save();
    }
  }
}
