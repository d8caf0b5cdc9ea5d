package dev.marmot.node.simulation.oracle;

import com.google.common.collect.Sets;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.simulation.oracle.Finding.Kind;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.LoggedConflict;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * The applications on the files of three nodes. A driver alternates {@link #begin}, any number of
 * {@link #write}s under faults, and {@link #judge} once the cluster is idle.
 */
public final class Applications implements AutoCloseable {
  public static final int NODES = 3;

  private final List<Path> paths;
  private final RandomGenerator random;
  private final RunLog log;
  private final List<AppConnection> files = new ArrayList<>();
  private final long[] conflictsRead = new long[NODES];
  private final Set<List<Object>> judgedConflicts = new HashSet<>();

  /** A damaged row is reported in the round that damages it, and not in every later one. */
  private Set<Finding> damage = Set.of();

  private Optional<ApplicationClock> clock = Optional.empty();
  private long serial;
  private Contents contents;
  private Round round;
  private AppConnection plain;
  private List<Workload> active = List.of();

  /** The only node that changes the schema in this round; empty if all do. */
  private OptionalInt migrator = OptionalInt.empty();

  /** Creates the files, with the tables of these workloads. */
  public Applications(
      List<Path> paths, Set<Workload> workloads, RandomGenerator random, RunLog log) {
    this.paths = paths;
    this.random = random;
    this.log = log;
    for (Path path : paths) {
      AppConnection file = new AppConnection(path.toString());
      files.add(file);
      file.execute("PRAGMA journal_mode=WAL");
      Workload.create(file, workloads);
    }
    contents = Contents.read(file(1), table -> true);
    round = new Round(contents);
    plain = file(1).plainCopy();
  }

  /** The history since the last judgement. */
  public Round round() {
    return round;
  }

  /**
   * Chooses the workloads of a round, and commits a pair of contending transactions in some.
   *
   * @param primary the only node that accepts writes; 0 if all do
   */
  public void begin(Set<Workload> workloads, int primary) {
    log.note("workloads: " + workloads);
    active = workloads.stream().filter(it -> it != Workload.MODE_SWITCHES).toList();
    migrator =
        random.nextBoolean() ? OptionalInt.of(1 + random.nextInt(NODES)) : OptionalInt.empty();
    if (primary != 0) {
      round.primary(primary);
    }
    for (Workload workload : Sets.intersection(workloads, Generator.contendingWorkloads())) {
      if (random.nextInt(3) == 0) {
        int first = random.nextInt(NODES);
        contend(
            workload,
            primary != 0 ? List.of(primary) : List.of(1 + first, 1 + (first + 1) % NODES));
      }
    }
  }

  /** All take their write locks first, so none can see another's transaction. */
  private void contend(Workload workload, List<Integer> nodes) {
    int topic = random.nextInt(Integer.MAX_VALUE);
    nodes.forEach(node -> file(node).execute("BEGIN IMMEDIATE"));
    for (int node : nodes) {
      commit(generator(node, workload).contending(topic), true);
    }
    log.count("concurrent pairs", round.pair(workload).size() / 2);
  }

  /** Runs one random transaction; empty if it has committed no row. */
  @CanIgnoreReturnValue
  public Optional<Commit> write(int node) {
    if (active.isEmpty()) {
      return Optional.empty();
    }
    Workload workload = active.get(random.nextInt(active.size()));
    if (workload == Workload.VACUUM && random.nextInt(4) == 0) {
      file(node).execute("VACUUM");
      log.note("n" + node + " runs VACUUM");
      log.count("workload: " + workload, 1);
    }
    if (workload == Workload.VACUUM
        || (workload == Workload.LARGE_TRANSACTIONS && commits(workload) >= 2)) {
      return Optional.empty();
    }
    file(node).execute("BEGIN IMMEDIATE");
    if (workload == Workload.BULK_INSERTS) {
      readBatches(node);
    }
    Generator generator = generator(node, workload);
    if (workload == Workload.SCHEMA
        && migrator.orElse(node) == node
        && random.nextLong(1 + commits(workload)) == 0) {
      return commit(generator.migration(migrator.isPresent()), false);
    }
    boolean contended = round.contending.stream().anyMatch(it -> it.workload() == workload);
    return commit(contended ? generator.ownColumn() : generator.commuting(), false);
  }

  private long commits(Workload workload) {
    return round.commits.stream().filter(it -> it.workload() == workload).count();
  }

  private Generator generator(int node, Workload workload) {
    return new Generator(node, workload, file(node), random, () -> ++serial);
  }

  /** Ends the open transaction. Only a standby may refuse one that a plain file accepts. */
  @CanIgnoreReturnValue
  private Optional<Commit> commit(Commit commit, boolean contending) {
    AppConnection file = file(commit.node());
    Optional<String> refusal = file.attempt(commit.journalEntry() + "; " + commit.sql());
    if (refusal.isPresent()) {
      file.execute("ROLLBACK");
      boolean standby = round.hasPrimary() && refusal.get().contains("cannot write");
      if (!standby && !(contending && plainFileRefuses(commit))) {
        throw new IllegalStateException(
            "the application got " + refusal.get() + " where " + commit);
      }
      log.count(standby ? "writes refused by a standby" : "writes refused by a constraint", 1);
      return Optional.empty();
    }
    if (contending || commit.inserts()) {
      readBack(commit);
    }
    file.execute("COMMIT");
    round.add(commit);
    if (contending) {
      round.contending.add(commit);
    }
    log.note(commit.toString());
    log.count("workload: " + commit.workload(), 1);
    return Optional.of(commit);
  }

  private boolean plainFileRefuses(Commit commit) {
    plain.execute("BEGIN");
    boolean refuses = plain.attempt(commit.sql()).isPresent();
    plain.execute("ROLLBACK");
    return refuses;
  }

  /** Notes the keys of new rows, and which values a statement has really written. */
  private void readBack(Commit commit) {
    List<String> tables = commit.workload().tables();
    Contents seen = Contents.read(file(commit.node()), tables::contains);
    seen.keys().forEach(round.keys::putIfAbsent);
    round.written.addAll(Sets.intersection(commit.values(), seen.values(tables)));
  }

  /** Checks that the node shows each large transaction whole or not at all. */
  public void read(int node) {
    if (active.contains(Workload.LARGE_TRANSACTIONS)
        && file(node).number("SELECT count(*) FROM big") % Workload.LARGE_ROWS != 0) {
      round.seenByReaders.add(new Finding(Kind.TORN_TRANSACTION, "big", "", "on node " + node));
    }
  }

  /** The same for bulk inserts, whose sizes differ. */
  private void readBatches(int node) {
    Map<String, Long> told = batchSizes(round.keys.keySet());
    batchSizes(file(node).column("SELECT token FROM item"))
        .forEach(
            (batch, size) -> {
              if (!size.equals(told.get(batch))) {
                round.seenByReaders.add(
                    new Finding(Kind.TORN_TRANSACTION, "item", batch, "on node " + node));
              }
            });
  }

  private static Map<String, Long> batchSizes(Collection<String> rows) {
    return rows.stream()
        .collect(Collectors.groupingBy(Commit::batch, TreeMap::new, Collectors.counting()));
  }

  /** Replaces the real clock. */
  public void use(ApplicationClock simulated) {
    clock = Optional.of(simulated);
    for (int node = 1; node <= files.size(); node++) {
      file(node).use(simulated, node);
    }
  }

  /** Closes the node's connection while its file is replaced. */
  public void reconnect(int node, Runnable meanwhile) {
    file(node).close();
    meanwhile.run();
    files.set(node - 1, new AppConnection(paths.get(node - 1).toString()));
    clock.ifPresent(it -> file(node).use(it, node));
    conflictsRead[node - 1] = 0;
  }

  /**
   * Ends the round. The next one starts from the rows that the cluster has now.
   *
   * @return the findings that no {@link KnownFault} explains
   */
  public List<Finding> judge() {
    contents = Contents.read(file(1), table -> true);
    List<Finding> findings = checkFiles();
    findings.addAll(new Oracle(round, plain, contents, newConflicts()).findings());
    List<Finding> unexpected = new ArrayList<>();
    Set<String> events = new TreeSet<>();
    for (Finding finding : findings) {
      Optional<KnownFault> fault = KnownFault.explaining(finding, round);
      log.note(fault.map(it -> "expected (" + it + "): ").orElse("UNEXPECTED: ") + finding);
      fault.ifPresentOrElse(
          it -> events.add(it.event(finding.kind())), () -> unexpected.add(finding));
    }
    events.forEach(event -> log.count(event, 1));
    log.count("rounds", 1);
    log.count("rounds without any finding", findings.isEmpty() ? 1 : 0);
    log.note("rows: %08x".formatted(Objects.hash(contents.tables(), contents.keys())));
    round = new Round(contents);
    plain.close();
    plain = file(1).plainCopy();
    return unexpected;
  }

  private List<Finding> checkFiles() {
    List<Finding> findings = new ArrayList<>();
    Set<Finding> damaged = new LinkedHashSet<>();
    for (int node = 1; node <= NODES; node++) {
      AppConnection file = file(node);
      if (node > 1) {
        findings.addAll(contents.differences(Contents.read(file, table -> true), "node " + node));
      }
      for (String line : file.column("PRAGMA integrity_check")) {
        if (!line.equals("ok")) {
          damaged.add(new Finding(Kind.INTEGRITY_CHECK, "", "", line));
        }
      }
      for (String table : file.column("SELECT DISTINCT \"table\" FROM pragma_foreign_key_check")) {
        file.column(
                "SELECT token FROM %1$s WHERE rowid IN (SELECT rowid FROM pragma_foreign_key_check('%1$s'))"
                    .formatted(table))
            .forEach(
                row -> damaged.add(new Finding(Kind.FOREIGN_KEY_CHECK, table, row, "an orphan")));
      }
      for (String kept : List.of("hidden", "skipped", "parked", "held")) {
        for (String table : file.column("SELECT DISTINCT tbl FROM __marmot_" + kept)) {
          damaged.add(new Finding(Kind.LEFTOVER, table, "", kept + " on node " + node));
        }
      }
    }
    findings.addAll(Sets.difference(damaged, damage));
    damage = damaged;
    return findings;
  }

  /** Of all nodes, since one may not have fetched another's entries yet. */
  private Set<LoggedRow> newConflicts() {
    Set<LoggedRow> entries = new LinkedHashSet<>();
    List<List<Object>> identities = new ArrayList<>();
    for (int i = 0; i < NODES; i++) {
      for (LoggedConflict entry : files.get(i).conflicts(conflictsRead[i])) {
        conflictsRead[i] = entry.id();
        Conflict conflict = entry.conflict();
        List<Object> identity =
            List.of(conflict.position(), conflict.losing().keyHash(), conflict.reason());
        if (!judgedConflicts.contains(identity)) {
          identities.add(identity);
          entries.add(LoggedRow.of(conflict));
        }
      }
    }
    judgedConflicts.addAll(identities);
    entries.stream().map(it -> "conflict: " + it).sorted().forEach(log::note);
    return entries;
  }

  private AppConnection file(int node) {
    return files.get(node - 1);
  }

  @Override
  public void close() {
    plain.close();
    files.forEach(AppConnection::close);
  }
}
