package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.capture.patch.ColumnTies;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.control.doctor.Report.Topic;
import dev.marmot.sqlite.schema.Counters;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger;
import dev.marmot.sqlite.schema.TellingNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Suggests rules of the merge policy: counters, groups and disposable tables. Confined to one
 * examination.
 */
record CounterCheck(Connection connection, MergePolicy policy, Findings findings) {
  private static final Pattern CURRENCY = Pattern.compile("(?:(.+)_)?currency(?:_code|_id)?");
  private static final Pattern AMOUNT = Pattern.compile("(.*_)?(amount|price|total|cost|cents)");

  /** A file that Marmot has not seen gets the policy of a new cluster. */
  static CounterCheck of(Connection connection, Findings findings) throws SQLException {

    return new CounterCheck(
        connection, MergePolicy.load(connection).orElse(MergePolicy.MERGE), findings);
  }

  void trigger(TableSchema table, UserTrigger trigger) {
    List<Counters.Counted> onDelete =
        table.userTriggers().stream()
            .filter(it -> it.event() == UserTrigger.Event.DELETE)
            .flatMap(it -> Counters.in(it.sql()).stream())
            .toList();
    if (trigger.event() == UserTrigger.Event.DELETE && !Counters.in(trigger.sql()).isEmpty()) {
      findings.warning(
          Topic.COUNTER,
          "table " + table.name(),
          "its trigger %s counts in %s: where two nodes delete the same row, both subtract, so even a declared counter drifts"
              .formatted(trigger.name(), columns(Counters.in(trigger.sql()))),
          "write this table on one node only, or recompute the count regularly");
    }
    List<Counters.Counted> open =
        Counters.in(trigger.sql()).stream()
            .filter(it -> !policy.counts(it.table(), it.column()) && !onDelete.contains(it))
            .toList();
    if (!open.isEmpty()) {
      findings.warning(
          Topic.COUNTER,
          "table " + table.name(),
          ("its trigger %s counts in %s: where two nodes write at the same time, each counts without the other, and"
                  + " last-writer-wins keeps only one of the counts")
              .formatted(trigger.name(), columns(open)),
          "declare integers with "
              + command(rules(open))
              + ", or write this table on one node only");
    }
  }

  private static String columns(List<Counters.Counted> counted) {
    return counted.stream()
        .map(Counters.Counted::column)
        .distinct()
        .collect(Collectors.joining(", "));
  }

  /** An amount and its currency that come from different writes are a price that nobody set. */
  void amounts(TableSchema table) {
    for (String currency : table.columns()) {
      Matcher name = CURRENCY.matcher(TellingNames.snakeCase(currency));
      List<String> amounts =
          table.columns().stream()
              .filter(
                  column ->
                      name.matches() && isAmount(TellingNames.snakeCase(column), name.group(1)))
              .toList();
      if (!amounts.isEmpty()
          && policy.merges(table.name())
          && !policy.groups(table.name(), currency)) {
        PolicyRule rule =
            new PolicyRule(
                PolicyRule.Kind.GROUP,
                Optional.of(table.name()),
                Stream.concat(amounts.stream(), Stream.of(currency)).toList());
        findings.note(
            "table " + table.name(),
            "concurrent updates can combine %s of one write with %s of another"
                .formatted(String.join(", ", amounts), currency),
            "if they belong together, run " + command(List.of(rule)));
      }
    }
  }

  private static boolean isAmount(String column, @Nullable String prefix) {
    return prefix == null
        ? AMOUNT.matcher(column).matches()
        : List.of(prefix, prefix + "_amount", prefix + "_cents").contains(column);
  }

  void names(TableSchema table) throws SQLException {
    List<String> named =
        table.columns().stream()
            .filter(TellingNames::isCounter)
            .filter(column -> !policy.counts(table.name(), column))
            .toList();
    if (named.isEmpty()) {
      return;
    }
    ColumnTies ties = ColumnTies.read(connection, table);
    List<String> columns =
        named.stream().filter(column -> ties.whyNoCounter(Sql.fold(column)).isEmpty()).toList();
    if (!columns.isEmpty()) {
      List<PolicyRule> rules =
          rules(
              columns.stream().map(column -> new Counters.Counted(table.name(), column)).toList());
      findings.suggest(rules);
      findings.note(
          "table " + table.name(),
          "the application may add to "
              + String.join(", ", columns)
              + ": of two concurrent increments, last-writer-wins keeps one",
          "if it does, run " + command(rules));
    }
  }

  void cache(TableSchema table) {
    boolean ofDjango =
        table.columns().equals(List.of("value", "expires"))
            && table.shape().keyColumns().equals(List.of("cache_key"));
    if ((ofDjango || TellingNames.isCache(table.name())) && !policy.isDisposable(table.name())) {
      List<PolicyRule> rule = List.of(PolicyRule.disposable(table.name()));
      findings.suggest(rule);
      findings.note(
          "table " + table.name(),
          "it looks like a cache: each row that two nodes fill at once is logged as a conflict",
          "if its rows may be lost, run " + command(rule));
    }
  }

  private List<PolicyRule> rules(List<Counters.Counted> columns) {
    Stream<PolicyRule> merge =
        columns.stream()
            .map(Counters.Counted::table)
            .filter(table -> !policy.merges(table))
            .map(table -> new PolicyRule(PolicyRule.Kind.MERGE, Optional.of(table), List.of()));
    return Stream.concat(
            merge, columns.stream().map(it -> PolicyRule.counter(it.table(), it.column())))
        .toList();
  }

  private static String command(List<PolicyRule> rules) {
    return "`" + PolicyRule.command(rules) + "`";
  }
}
