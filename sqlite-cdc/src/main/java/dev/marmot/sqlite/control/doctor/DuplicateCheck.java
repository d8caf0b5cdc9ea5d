package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.ForeignKey;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Says what becomes of the children when two nodes find or create one parent by a UNIQUE value.
 * Confined to one examination.
 */
record DuplicateCheck(
    MergePolicy policy, DatabaseSchema schema, List<ForeignKey> references, Findings findings) {
  void run(TableSchema table) {
    List<ForeignKey> children =
        references.stream()
            .filter(it -> it.parent().equals(Sql.fold(table.name())))
            // Who references the UNIQUE value itself finds the earlier row there.
            .filter(
                it ->
                    it.to().stream()
                        .noneMatch(table.columns().stream().map(Sql::fold).toList()::contains))
            .toList();
    if (table.uniqueIndexes().isEmpty() || children.isEmpty()) {
      return;
    }
    String race =
        "where two nodes insert one UNIQUE value at the same time, the later row is removed";
    String subject = "table " + table.name();
    if (policy.keepsDistinct(table.name())) {
      findings.note(subject, "%s, and %s".formatted(race, fates(children)), "");
    } else if (policy.says(PolicyRule.Kind.FOLLOW, table.name())
        || (policy.says(PolicyRule.Kind.UPSERT, table.name())
            && policy.says(PolicyRule.Kind.COUNTER, table.name()))) {
      findings.note(subject, race + ", and its children pass to the earlier one", "");
    } else {
      findings.note(
          subject,
          "%s. Its children pass to the earlier one if the two differ only in their keys and in when they were written; otherwise %s"
              .formatted(race, fates(children)),
          "if equal values always mean one thing, add the rule `follow TABLE`; see docs/concepts/conflicts.md#the-policy");
    }
  }

  private String fates(List<ForeignKey> children) {
    return children.stream()
        .collect(
            Collectors.groupingBy(
                this::fate,
                TreeMap::new,
                Collectors.mapping(ForeignKey::child, Collectors.toCollection(TreeSet::new))))
        .entrySet()
        .stream()
        .map(it -> "its rows in %s %s".formatted(String.join(", ", it.getValue()), it.getKey()))
        .collect(Collectors.joining(", and "));
  }

  private String fate(ForeignKey child) {
    if (policy.says(PolicyRule.Kind.REPORT, child.child())) {
      return "stay as orphans";
    } else if (child.onDelete().equals("SET DEFAULT")) {
      return "get their default parent";
    }
    boolean inKey =
        schema.tables().values().stream()
            .filter(table -> Sql.fold(table.name()).equals(child.child()))
            .flatMap(table -> table.key().stream())
            .anyMatch(column -> child.from().contains(Sql.fold(column.name())));
    return inKey
            || child.onDelete().equals("CASCADE")
            || child.columns().stream().anyMatch(ForeignKey.Column::notNull)
        ? "go to the conflict log"
        : "lose their reference";
  }
}
