package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TellingNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Finds the rules that would end the conflicts that keep being logged. Confined to one thread. */
final class RuleHints {
  private static final Duration RECENT = Duration.ofHours(1);
  private static final int MOST_ENTRIES = 300;

  /** So many losses are a habit; where no name suggests the rule, only {@link #OFTEN} are. */
  private static final int REPEATED = 3;

  private static final int OFTEN = 6;

  /** Larger numbers that grow by one are times in seconds. */
  private static final long LARGEST_COUNT = 1_000_000_000;

  /** The steps of each integer column that has lost, by the rule that would add them. */
  private final Map<PolicyRule, List<Step>> steps = new LinkedHashMap<>();

  private final Map<PolicyRule, Integer> refills = new LinkedHashMap<>();

  private record Step(long from, long to) {}

  /** Reads the newest entries of the conflict log. */
  RuleHints(Connection connection, long nowMillis) throws SQLException {
    int[] read = {0};
    ConflictLog.forEach(
        connection,
        Long.MAX_VALUE,
        true,
        entry -> {
          boolean recent = nowMillis - entry.timeMillis() < RECENT.toMillis();
          if (recent) {
            add(entry.conflict());
          }
          return recent && ++read[0] < MOST_ENTRIES;
        });
  }

  private void add(Conflict conflict) {
    RowImage row = conflict.losing();
    boolean updated =
        conflict.reason() == Conflict.Reason.OVERWRITTEN
            || conflict.reason() == Conflict.Reason.EQUAL;
    if (row.tombstone() || conflict.isByRestore()) {
      return;
    }
    if (TellingNames.isCache(row.table())
        ? updated || conflict.isDisplaced()
        : conflict.isDisplaced() && expires(row)) {
      refills.merge(PolicyRule.disposable(row.table()), 1, Integer::sum);
    } else if (updated) {
      for (Edit.Former former : row.edit().former()) {
        if (former.value() instanceof SqliteValue.Int(long from)
            && row.values().get(former.column()) instanceof SqliteValue.Int(long to)) {
          PolicyRule rule =
              PolicyRule.counter(row.table(), row.shape().columns().get(former.column()));
          steps.computeIfAbsent(rule, _ -> new ArrayList<>()).add(new Step(from, to));
        }
      }
    }
  }

  private static boolean expires(RowImage row) {
    return row.shape().columns().stream()
        .anyMatch(column -> Sql.fold(column).matches("expir.*|ttl"));
  }

  /** Of the columns that lose like counters. */
  List<PolicyRule> counters() {
    return steps.keySet().stream()
        .filter(rule -> counts(rule.columns().getFirst(), steps.getOrDefault(rule, List.of())))
        .toList();
  }

  /** A flag or a state grows by one too, but to few values. */
  private static boolean counts(String column, List<Step> lost) {
    if (TellingNames.isCounter(column)) {
      return lost.size() >= REPEATED;
    }
    return !TellingNames.snakeCase(column).matches("(.*_)?(id|version)")
        && lost.stream().allMatch(step -> step.from() < step.to() && step.to() < LARGEST_COUNT)
        && lost.stream()
                .filter(step -> step.to() == step.from() + 1)
                .map(Step::to)
                .distinct()
                .count()
            >= OFTEN;
  }

  /** Of the tables that lose like caches. */
  List<PolicyRule> caches() {
    return refills.entrySet().stream()
        .filter(it -> it.getValue() >= REPEATED)
        .map(Map.Entry::getKey)
        .toList();
  }
}
