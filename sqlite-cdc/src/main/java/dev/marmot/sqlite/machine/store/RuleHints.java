package dev.marmot.sqlite.machine.store;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Comparators;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TellingNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds the rules that would end the conflicts that keep being logged. Confined to one thread. */
final class RuleHints {
  private static final Duration RECENT = Duration.ofHours(1);
  private static final int MOST_ENTRIES = 300;

  /** So many losses are a habit; where no name suggests the rule, only {@link #OFTEN} are. */
  private static final int REPEATED = 3;

  private static final int OFTEN = 6;

  /** Larger numbers that grow slowly are times in seconds. */
  private static final long LARGEST_COUNT = 1_000_000_000;

  /** The integers that may have lost, newest first: by the rule that would add them, and by row. */
  private final Map<PolicyRule, ListMultimap<List<SqliteValue>, Long>> lost = new LinkedHashMap<>();

  /** How many entries each rule would surely have prevented. */
  private final Map<PolicyRule, Integer> losses = new LinkedHashMap<>();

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
      losses.merge(PolicyRule.disposable(row.table()), 1, Integer::sum);
    } else if (updated) {
      for (int i = 0; i < row.values().size(); i++) {
        String column = row.shape().columns().get(i);
        boolean named = conflict.lostColumns().contains(column);
        // The entry of two equal updates names no column.
        if ((named || conflict.reason() == Conflict.Reason.EQUAL)
            && row.values().get(i) instanceof SqliteValue.Int(long value)) {
          PolicyRule rule = PolicyRule.counter(row.table(), column);
          lost.computeIfAbsent(rule, _ -> ArrayListMultimap.create()).put(row.key(), value);
          losses.merge(rule, named ? 1 : 0, Integer::sum);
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
    return lost.entrySet().stream()
        .filter(it -> counts(it.getKey(), Multimaps.asMap(it.getValue()).values()))
        .map(Map.Entry::getKey)
        .toList();
  }

  private boolean counts(PolicyRule rule, Collection<List<Long>> rows) {
    String column = rule.columns().getFirst();
    return TellingNames.isCounter(column)
        ? losses.getOrDefault(rule, 0) >= REPEATED
            || rows.stream().anyMatch(values -> Set.copyOf(values).size() >= REPEATED)
        : !TellingNames.snakeCase(column).matches("(.*_)?(id|version)")
            && rows.stream().anyMatch(RuleHints::rises);
  }

  /** A flag, a state or a position also falls, or has few values. */
  private static boolean rises(List<Long> newestFirst) {
    return newestFirst.getFirst() < LARGEST_COUNT
        && Comparators.isInOrder(newestFirst, Comparator.reverseOrder())
        && Set.copyOf(newestFirst).size() >= OFTEN;
  }

  /** Of the tables that lose like caches. */
  List<PolicyRule> caches() {
    return losses.entrySet().stream()
        .filter(it -> it.getKey().kind() == PolicyRule.Kind.DISPOSABLE && it.getValue() >= REPEATED)
        .map(Map.Entry::getKey)
        .toList();
  }
}
