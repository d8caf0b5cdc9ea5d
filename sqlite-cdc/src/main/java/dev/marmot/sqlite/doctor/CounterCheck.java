package dev.marmot.sqlite.doctor;

import dev.marmot.sqlite.db.OwnTable;
import dev.marmot.sqlite.doctor.Report.Topic;
import dev.marmot.sqlite.patch.ColumnTies;
import dev.marmot.sqlite.patch.MergePolicy;
import dev.marmot.sqlite.patch.PolicyRule;
import dev.marmot.sqlite.schema.Counters;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.UserTrigger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Suggests the columns to declare as counters. Confined to one examination. */
record CounterCheck(Connection connection, MergePolicy policy, Findings findings) {
  /** The schema does not say what the application adds to, so names decide. */
  private static final Pattern NAME =
      Pattern.compile(
          "num_.*|(.*_)?(count|counter|views|visits|hits|clicks|likes|votes|downloads|stock|quantity|qty|balance|bal|credits|points)");

  /** A file that Marmot has not seen gets the policy of a new cluster. */
  static CounterCheck of(Connection connection, Findings findings) throws SQLException {
    MergePolicy otherwise =
        OwnTable.STATE.exists(connection) ? MergePolicy.OVERWRITE : MergePolicy.MERGE;
    return new CounterCheck(connection, MergePolicy.load(connection).orElse(otherwise), findings);
  }

  void trigger(TableSchema table, UserTrigger trigger) {
    List<Counters.Counted> open =
        Counters.in(trigger.sql()).stream()
            .filter(it -> !policy.counts(it.table(), it.column()))
            .toList();
    if (!open.isEmpty()) {
      findings.warning(
          Topic.COUNTER,
          "table " + table.name(),
          ("its trigger %s counts in %s: where two nodes write at the same time, each counts without the other, and"
                  + " last-writer-wins keeps only one of the counts")
              .formatted(
                  trigger.name(),
                  open.stream()
                      .map(Counters.Counted::column)
                      .distinct()
                      .collect(Collectors.joining(", "))),
          "declare integers with " + command(open) + ", or write this table on one node only");
    }
  }

  void names(TableSchema table) throws SQLException {
    List<String> named =
        table.columns().stream()
            .filter(
                column ->
                    NAME.matcher(Sql.fold(column.replaceAll("(?<=[a-z])(?=[A-Z])", "_"))).matches())
            .filter(column -> !policy.counts(table.name(), column))
            .toList();
    if (named.isEmpty()) {
      return;
    }
    ColumnTies ties = ColumnTies.read(connection, table);
    List<String> columns =
        named.stream().filter(column -> ties.whyNoCounter(Sql.fold(column)).isEmpty()).toList();
    if (!columns.isEmpty()) {
      findings.note(
          Topic.COUNTER_NAME,
          "table " + table.name(),
          "the application may add to "
              + String.join(", ", columns)
              + ": of two concurrent increments, last-writer-wins keeps one",
          "if it does, run "
              + command(
                  columns.stream()
                      .map(column -> new Counters.Counted(table.name(), column))
                      .toList()));
    }
  }

  private String command(List<Counters.Counted> columns) {
    Stream<PolicyRule> merge =
        columns.stream()
            .map(Counters.Counted::table)
            .filter(table -> !policy.merges(table))
            .map(table -> new PolicyRule(PolicyRule.Kind.MERGE, Optional.of(table), List.of()));
    Stream<PolicyRule> counters =
        columns.stream()
            .map(
                it ->
                    new PolicyRule(
                        PolicyRule.Kind.COUNTER, Optional.of(it.table()), List.of(it.column())));
    String rules =
        Stream.concat(merge, counters)
            .distinct()
            .map(PolicyRule::toString)
            .collect(Collectors.joining("; "));
    return "`marmot policy add '" + rules.replace("'", "'\\''") + "'`";
  }
}
