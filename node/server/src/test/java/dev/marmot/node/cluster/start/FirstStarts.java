package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.start.Comparison.Agreed;
import dev.marmot.node.cluster.start.Comparison.Differing;
import dev.marmot.node.cluster.start.Comparison.Outcome;
import dev.marmot.node.cluster.start.Comparison.Replaced;
import dev.marmot.node.cluster.start.FirstStartServer.Directory;
import dev.marmot.node.cluster.start.FirstStartServer.File;
import dev.marmot.proto.v1.FirstContent;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * The first start of a cluster in a random schedule: three servers whose files have rows compare
 * them by the production code's decisions, while processes die, messages are late, disks are lost
 * and an operator does what the documents say. Confined to one thread.
 */
final class FirstStarts {
  /** What must happen in some schedule. */
  enum Event {
    AGREED,
    ROWS_TAKEN,
    AGREED_AFTER_OTHERS,
    DIFFERING,
    REPLACED,
    REFUSED,
    JOINED,
    ADOPTED,
    KILLED_IN_BETWEEN,
    LOST_FILES,
    LOST_DIRECTORIES,
    LOST_DISKS,
    LATE_ANSWERS
  }

  /** What the code that surrounds the decisions could do wrong. */
  enum Mistake {
    NONE,
    /** Raft logs are opened before the comparison is over. */
    OPENS_AT_ONCE,
    /** Nobody remembers with which files the nodes agreed. */
    FORGETS_FILES,
    /** Nobody says that it replicates already. */
    HIDES_THE_CLUSTER,
    /** What a node said counts on, although another one has come back with a new file since. */
    BELIEVES_OLD_ANSWERS,
    /** The agreement is not noted in the file before the logs are opened. */
    NOTES_NOTHING,
    /** A file that was compared may start with a new raft directory. */
    IGNORES_BINDING
  }

  private static final int STEPS = 300;
  private static final int SEED_ROWS = 7;
  private static final int CALM_ROUNDS = 8;
  private static final Set<Integer> MEMBERS = Set.of(1, 2, 3);

  private record Late(int to, FirstContent content) {}

  private final SplittableRandom random;
  private final Mistake mistake;
  private final Map<Event, Integer> events;
  private final List<FirstStartServer> servers = new ArrayList<>();
  private final List<Late> late = new ArrayList<>();

  /** What happened, for whoever looks for the cause of a failure. */
  private final List<String> course = new ArrayList<>();

  private final int seed;

  private long files;
  private boolean calm;

  private FirstStarts(long seed, Mistake mistake, Map<Event, Integer> events) {
    this.random = new SplittableRandom(seed);
    this.mistake = mistake;
    this.events = events;
    this.seed = 1 + random.nextInt(3);
    boolean equal = random.nextBoolean();
    for (int number = 1; number <= 3; number++) {
      int rows = equal || number == this.seed ? SEED_ROWS : 1 + random.nextInt(3);
      servers.add(new FirstStartServer(number, new File(++files, rows)));
    }
  }

  /**
   * Runs one schedule.
   *
   * @return what was wrong, and how it came to that; empty when nothing was
   */
  static Optional<String> run(long seed, Mistake mistake, Map<Event, Integer> events) {
    FirstStarts schedule = new FirstStarts(seed, mistake, events);
    try {
      schedule.run();
      return Optional.empty();
    } catch (AssertionError e) {
      String course = String.join("\n", schedule.course);
      return Optional.of("seed %d: %s, after%n%s".formatted(seed, e.getMessage(), course));
    }
  }

  static Map<Event, Integer> noEvents() {
    return new EnumMap<>(Event.class);
  }

  private void happened(Event event, FirstStartServer server) {
    events.merge(event, 1, Integer::sum);
    course.add(event + ": " + server);
  }

  private static void check(boolean holds, String what, Object about) {
    if (!holds) {
      throw new AssertionError(what + about);
    }
  }

  private void run() {
    for (int i = 0; i < STEPS; i++) {
      FirstStartServer server = servers.get(random.nextInt(3));
      switch (random.nextInt(12)) {
        case 0 -> {
          if (random.nextInt(4) == 0) {
            course.add("dies: " + server);
            server.stop();
          }
        }
        case 1 -> {
          if (random.nextInt(3) == 0) {
            strike(server);
          }
        }
        case 2 -> start(server);
        case 3 -> install(server);
        case 4, 5, 6 -> look(server, random.nextInt(6));
        default -> tell(server, servers.get(random.nextInt(3)));
      }
    }
    calm();
  }

  /**
   * Something happens to one disk at a time, perhaps while another server dies, and what is needed
   * of it is somewhere else, too.
   */
  private void strike(FirstStartServer server) {
    boolean needed = server.number == seed || server.file.isBound() || server.directory.counted;
    List<FirstStartServer> others = servers.stream().filter(one -> one != server).toList();
    boolean spared =
        donor(server).isPresent()
            && (others.stream().allMatch(one -> one.open)
                || others.stream().anyMatch(one -> one.open && one.own.getFilesCount() > 0));
    if (servers.stream().anyMatch(one -> one.broken) || (needed && !spared)) {
      return;
    }
    server.broken = true;
    server.stop();
    late.clear(); // calls are over before a new disk is there
    int what = random.nextInt(3);
    if (what != 1) {
      int rows = random.nextBoolean() ? server.file.rows : 0; // put back from a copy, or empty
      server.file = new File(++files, rows);
    }
    if (what != 0) {
      server.forgotVotes |= server.directory.counted && !server.directory.joined;
      server.directory = new Directory();
    }
    happened(List.of(Event.LOST_FILES, Event.LOST_DIRECTORIES, Event.LOST_DISKS).get(what), server);
  }

  private void start(FirstStartServer server) {
    if (server.up) {
      return;
    }
    if (server.start(false, mistake != Mistake.IGNORES_BINDING).isPresent()) {
      happened(Event.REFUSED, server);
      if (server.directory.identity.isPresent()) {
        adopt(server);
      } else {
        join(server);
      }
    } else if (server.isOver() || mistake == Mistake.OPENS_AT_ONCE) {
      open(server);
    }
  }

  /** The operator says that the file's rows give way to those of the cluster. */
  private void adopt(FirstStartServer server) {
    happened(Event.ADOPTED, server);
    server.file = new File(++files, server.file.rows);
    server.file.needsInstall = true;
    server.file.note = Optional.of(FirstContents.taken());
    check(server.start(true, true).isEmpty(), "cannot adopt: ", server);
    open(server);
  }

  /** The operator has it join the others, which are a majority: by a name that never voted. */
  private void join(FirstStartServer server) {
    boolean admitted = servers.stream().allMatch(one -> one == server || one.open);
    if (admitted && donor(server).isPresent()) {
      happened(Event.JOINED, server);
      server.file = new File(++files, SEED_ROWS);
      server.file.note = Optional.of(FirstContents.taken());
      server.directory = new Directory();
      server.directory.joined = true;
      check(server.start(true, true).isEmpty(), "cannot join: ", server);
      open(server);
    }
  }

  /** Another node that replicates, and has the rows. */
  private Optional<FirstStartServer> donor(FirstStartServer receiver) {
    return servers.stream().filter(one -> one != receiver && one.gives()).findFirst();
  }

  private void install(FirstStartServer server) {
    if (server.open && server.file.needsInstall && donor(server).isPresent()) {
      server.file.rows = SEED_ROWS;
      server.file.needsInstall = false;
      server.file.position = 0;
    }
  }

  /** A node says what it holds; the other one may hear it much later. */
  private void tell(FirstStartServer from, FirstStartServer to) {
    if (from.up && from != to) {
      int position = mistake == Mistake.HIDES_THE_CLUSTER ? -1 : from.file.position;
      late.add(new Late(to.number, FirstStart.said(from.own, position)));
    }
    if (!late.isEmpty()) {
      boolean overtaken = random.nextInt(4) == 0;
      Late heard = late.remove(overtaken ? random.nextInt(late.size()) : late.size() - 1);
      FirstStartServer hearing = servers.get(heard.to - 1);
      int sender = heard.content.getIdentity().getNodeId();
      if (hearing.up && servers.get(sender - 1).up) { // else the call has failed
        if (mistake == Mistake.BELIEVES_OLD_ANSWERS) {
          hearing.believed.put(sender, heard.content);
        }
        hearing.answers.hear(heard.content);
        if (overtaken) {
          happened(Event.LATE_ANSWERS, hearing);
        }
      }
    }
  }

  /**
   * A node decides.
   *
   * @param dies after which part of what follows its process dies; none from 3 on
   */
  private void look(FirstStartServer server, int dies) {
    if (!server.up || server.isOver()) {
      return;
    }
    Map<Integer, FirstContent> known = server.answers.with(server.own);
    if (mistake == Mistake.BELIEVES_OLD_ANSWERS) {
      known.putAll(server.believed);
    }
    Outcome outcome = Comparison.decide(server.number, MEMBERS, known);
    if (outcome instanceof Differing) {
      happened(Event.DIFFERING, server);
      server.stop();
      server.seedFrom = !calm && random.nextInt(5) == 0 ? server.number : seed;
    } else if (outcome instanceof Replaced) {
      happened(Event.REPLACED, server);
      server.stop();
      join(server);
    } else if (outcome instanceof Agreed agreed) {
      begin(server, agreed, dies);
    }
  }

  private void begin(FirstStartServer server, Agreed agreed, int dies) {
    boolean others = servers.stream().anyMatch(one -> one != server && one.isOver());
    happened(others ? Event.AGREED_AFTER_OTHERS : Event.AGREED, server);
    FirstContent now = agreed.content();
    if (mistake == Mistake.FORGETS_FILES) {
      now = now.toBuilder().clearFiles().build();
    }
    if (agreed.take()) {
      server.file.needsInstall = true;
      happened(Event.ROWS_TAKEN, server);
    }
    if (dies > 0 && mistake != Mistake.NOTES_NOTHING) {
      server.file.note = Optional.of(now.toBuilder().clearIdentity().clearSeed().build());
    }
    if (dies > 1) {
      open(server);
    }
    if (dies > 2) {
      server.own = now;
    } else {
      happened(Event.KILLED_IN_BETWEEN, server);
      server.stop();
    }
  }

  /** From here on the node votes, and replicates with the others. */
  private void open(FirstStartServer server) {
    server.open = true;
    server.broken = false;
    course.add("begins: " + server);
    check(
        !server.forgotVotes || server.directory.joined,
        "votes by its old name, and forgot its votes: ",
        server);
    List<FirstStartServer> together = servers.stream().filter(one -> one.open).toList();
    if (together.size() > 1) {
      List<File> whole =
          together.stream().map(one -> one.file).filter(file -> !file.needsInstall).toList();
      together.forEach(one -> one.directory.counted = true);
      whole.forEach(file -> file.position = 0);
      check(
          whole.stream().mapToInt(file -> file.rows).distinct().count() < 2,
          "nodes replicate whose files differ: ",
          together);
    }
  }

  /** Nothing breaks any more, and the operator names the same node on all. */
  private void calm() {
    calm = true;
    late.clear();
    servers.forEach(server -> server.seedFrom = seed);
    for (int round = 0; round < CALM_ROUNDS; round++) {
      for (FirstStartServer server : servers) {
        start(server);
        servers.forEach(other -> tell(server, other));
      }
      servers.forEach(server -> look(server, 3));
      servers.forEach(this::install);
    }
    for (FirstStartServer server : servers) {
      check(server.open, "never begins: ", server);
      check(
          !server.file.needsInstall && server.file.rows == SEED_ROWS,
          "the rows of the seed are lost: ",
          server);
    }
  }
}
