package dev.marmot.node.simulation.oracle;

import com.google.common.collect.Sets;
import dev.marmot.node.simulation.oracle.Finding.Kind;
import dev.marmot.sqlite.Conflict;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Judges one round by replaying the applications' commits on a plain SQLite file
 * (docs/internals/testing.md#the-simulator). It exempts no row, and knows nothing of change sets or
 * of the order log.
 */
final class Oracle {
  /** What one server could have made of a pair of concurrent transactions. */
  private enum Order {
    AS_COMMITTED,
    SWAPPED,
    FIRST_ONLY,
    SECOND_ONLY;

    List<Commit> of(List<Commit> pair) {
      return switch (this) {
        case AS_COMMITTED -> pair;
        case SWAPPED -> List.of(pair.get(1), pair.get(0));
        case FIRST_ONLY -> pair.subList(0, 1);
        case SECOND_ONLY -> pair.subList(1, 2);
      };
    }
  }

  private static final int SWEPT_ROWS = 10;

  private final Round round;
  private final AppConnection plain;
  private final Contents actual;
  private final Map<String, List<LoggedRow>> logged;
  private final List<Commit> survivors;

  /** The rows that a stale sweep has not deleted. */
  private final Set<String> swept = new HashSet<>();

  /**
   * @param plain has the rows with which the round began
   * @param conflicts the entries that the round has added to the conflict log
   */
  Oracle(Round round, AppConnection plain, Contents actual, Collection<LoggedRow> conflicts) {
    this.round = round;
    this.plain = plain;
    this.actual = actual;
    this.logged = conflicts.stream().collect(Collectors.groupingBy(LoggedRow::token));
    this.survivors = round.commits.stream().filter(this::hasSurvived).toList();
  }

  List<Finding> findings() {
    List<Finding> findings = new ArrayList<>(round.seenByReaders);
    round.commits.stream().filter(it -> !hasSurvived(it)).forEach(it -> checkLost(it, findings));
    Contents expected = replay(survivors, table -> true, new ArrayList<>());
    Set<String> schema = Sets.symmetricDifference(expected.schema(), actual.schema());
    if (!schema.isEmpty()) {
      findings.add(new Finding(Kind.WRONG_SCHEMA, "", "", schema.toString()));
    }
    for (Workload workload : Workload.values()) {
      List<Commit> pair = round.pair(workload);
      findings.addAll(
          !pair.isEmpty() && survivors.containsAll(pair)
              ? judgePair(workload, pair)
              : differences(workload, expected));
    }
    checkKeys(findings);
    round.wholeUpdates.stream()
        .filter(it -> !round.hasStatedCause(it))
        .forEach(
            it ->
                findings.add(
                    new Finding(Kind.SENT_WHOLE, it.table(), it.row(), "by node " + it.node())));
    return findings;
  }

  private boolean hasSurvived(Commit commit) {
    return actual.rows(Workload.JOURNAL).containsKey(commit.token());
  }

  private void checkLost(Commit commit, List<Finding> findings) {
    if (round.mayVanish(commit)) {
      return;
    }
    if (!round.mayRollBack(commit)) {
      findings.add(new Finding(Kind.LOST_COMMIT, "", "", commit.toString()));
    } else if (entries(commit.token())
        .noneMatch(it -> it.reason() == Conflict.Reason.ROLLED_BACK)) {
      findings.add(new Finding(Kind.UNLOGGED_LOSS, Workload.JOURNAL, "", commit.toString()));
    }
  }

  /** The findings of the serial order that fits best. */
  private List<Finding> judgePair(Workload workload, List<Commit> pair) {
    List<Commit> later =
        survivors.stream()
            .filter(
                it ->
                    !pair.contains(it)
                        && (it.workload() == workload || it.workload() == Workload.SCHEMA))
            .toList();
    List<LoggedRow> entries =
        logged.values().stream()
            .flatMap(List::stream)
            .filter(it -> workload.tables().contains(it.table()))
            .toList();
    List<List<Finding>> verdicts = new ArrayList<>();
    for (Order order : Order.values()) {
      List<Commit> undone = new ArrayList<>(pair);
      undone.removeAll(order.of(pair));
      List<Commit> serial = Stream.concat(order.of(pair).stream(), later.stream()).toList();
      List<Finding> verdict =
          differences(workload, replay(serial, workload.tables()::contains, undone));
      if (verdict.isEmpty() && !undone.isEmpty() && entries.isEmpty()) {
        verdict.add(unlogged(undone.get(0)));
      }
      verdicts.add(verdict);
    }
    List<Finding> best =
        Collections.min(
            verdicts, Comparator.comparingLong(this::unexpected).thenComparingInt(List::size));
    Set<String> kept = actual.values(workload.tables());
    entries.forEach(entry -> kept.addAll(entry.values().values()));
    pair.stream()
        .filter(it -> !kept.containsAll(Sets.intersection(it.values(), round.written)))
        .forEach(it -> best.add(unlogged(it)));
    return best;
  }

  private long unexpected(List<Finding> findings) {
    return findings.stream().filter(it -> KnownFault.explaining(it, round).isEmpty()).count();
  }

  private static Finding unlogged(Commit commit) {
    return new Finding(
        Kind.UNLOGGED_LOSS, commit.workload().tables().get(0), "", commit.toString());
  }

  /**
   * @param refused receives the contending transactions that violate a constraint in this order
   */
  private Contents replay(List<Commit> commits, Predicate<String> tables, List<Commit> refused) {
    plain.execute("BEGIN");
    actual.tables().keySet().forEach(this::keepSweptRows);
    for (Commit commit : commits) {
      Optional<String> refusal = plain.attempt(commit.sql());
      if (refusal.isPresent() && !round.contending.contains(commit)) {
        throw new IllegalStateException(
            "a plain file answers " + refusal.get() + " where " + commit);
      }
      refusal.ifPresent(message -> refused.add(commit));
      plain.execute(commit.journalEntry());
    }
    Contents contents = Contents.read(plain, tables);
    plain.execute("ROLLBACK");
    return contents;
  }

  /**
   * A lagging node's deletes lose if ten or more meet the updates of other nodes, and are logged.
   */
  private void keepSweptRows(String table) {
    Set<String> lost =
        entries("")
            .filter(it -> it.reason() == Conflict.Reason.DELETED && it.table().equals(table))
            .flatMap(it -> it.values().values().stream())
            .collect(Collectors.toSet());
    List<String> kept =
        actual.rows(table).keySet().stream()
            .filter(row -> lost.contains(actual.keys().get(row)))
            .filter(row -> round.did(Commit.Action.UPDATE, row) && round.writers(row).count() > 1)
            .toList();
    if (round.hasLagged() && lost.size() >= SWEPT_ROWS && !kept.isEmpty()) {
      swept.addAll(kept);
      plain.execute(
          "CREATE TEMP TRIGGER keep_%1$s BEFORE DELETE ON %1$s WHEN old.token IN ('%2$s') BEGIN SELECT RAISE(IGNORE); END"
              .formatted(table, String.join("','", kept)));
    }
  }

  private List<Finding> differences(Workload workload, Contents expected) {
    List<Finding> findings = new ArrayList<>();
    for (String table : expected.tables().keySet()) {
      if (Workload.of(table) == workload) {
        for (String row : Sets.union(expected.rows(table).keySet(), actual.rows(table).keySet())) {
          compare(table, row, expected.rows(table).get(row), findings);
        }
      }
    }
    return findings;
  }

  private void compare(
      String table, String row, @Nullable Map<String, String> expected, List<Finding> findings) {
    Map<String, String> found = actual.rows(table).get(row);
    if (found == null) {
      List<Conflict.Reason> reasons =
          entries(row).map(LoggedRow::reason).distinct().sorted().toList();
      Kind kind = reasons.isEmpty() ? Kind.MISSING_ROW : Kind.REMOVED_ROW;
      findings.add(
          new Finding(kind, table, row, "logged as " + reasons + "; a plain file has " + expected));
    } else if (expected == null) {
      findings.add(new Finding(Kind.EXTRA_ROW, table, row, "a plain file lacks " + found));
    } else {
      expected.forEach(
          (column, value) -> {
            if (!value.equals(found.get(column))
                && !(isDeletedWith(row, value) && hasHad(table, row, column, found.get(column)))) {
              String detail =
                  "%s is %s, on a plain file %s".formatted(column, found.get(column), value);
              findings.add(new Finding(kind(table + "." + column, row, value), table, row, detail));
            }
          });
    }
  }

  /** A sweep's own node may have deleted a value with its row before it could send that value. */
  private boolean isDeletedWith(String row, String value) {
    return swept.contains(row)
        && round.commits.stream()
            .filter(it -> it.actions().contains(Commit.Action.DELETE) && it.names(row))
            .flatMap(delete -> round.of(delete.node()))
            .anyMatch(it -> it.values().contains(value));
  }

  /**
   * Whether the row had a value when the round began, or a commit that names it has written that.
   */
  private boolean hasHad(String table, String row, String column, @Nullable String value) {
    Map<String, String> first =
        Contents.read(plain, table::equals).rows(table).getOrDefault(row, Map.of());
    return value != null
        && (value.equals(first.get(column))
            || survivors.stream().anyMatch(it -> it.names(row) && it.values().contains(value)));
  }

  private Kind kind(String column, String row, String lost) {
    if (Workload.COUNTER_COLUMNS.contains(column)) {
      return Kind.WRONG_COUNTER;
    }
    String stored = round.keys.getOrDefault(lost, lost); // an entry holds a reference as a key
    return entries(row).anyMatch(it -> it.values().containsValue(stored))
        ? Kind.OVERWRITTEN_VALUE
        : Kind.WRONG_VALUE;
  }

  private void checkKeys(List<Finding> findings) {
    for (String table : actual.tables().keySet()) {
      for (String row : actual.rows(table).keySet()) {
        String told = round.keys.get(row);
        if (told != null && !told.equals(actual.keys().get(row))) {
          findings.add(
              new Finding(
                  Kind.CHANGED_KEY, table, row, "from " + told + " to " + actual.keys().get(row)));
        }
      }
    }
  }

  private Stream<LoggedRow> entries(String row) {
    return logged.getOrDefault(row, List.of()).stream();
  }
}
