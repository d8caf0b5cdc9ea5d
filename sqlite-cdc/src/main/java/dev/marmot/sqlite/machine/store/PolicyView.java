package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.capture.patch.BeforeImages;
import dev.marmot.sqlite.capture.patch.ColumnTies;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.MirrorLink;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The merge policy of a store, and its before-images. Thread-safe. */
public final class PolicyView {
  private final CurrentFile file;

  PolicyView(CurrentFile file) {
    this.file = file;
  }

  /** As of the file's position. */
  public MergePolicy present() {
    return file.sides().beforeImages().policy();
  }

  /** See {@link BeforeImages#fallbacks}. */
  public long fallbacks() {
    return file.sides().beforeImages().fallbacks();
  }

  /** See {@link BeforeImages#bytes}. */
  public long beforeImageBytes() {
    return file.sides().beforeImages().bytes();
  }

  /** A line for each of these rules that has no effect on the file's tables under a policy. */
  public List<String> problems(MergePolicy policy, List<PolicyRule> rules) {
    List<PolicyRule> named = rules.stream().filter(rule -> rule.table().isPresent()).toList();
    if (named.isEmpty()) {
      return List.of();
    }
    return file.sides()
        .status()
        .withSchema(
            "check the merge policy",
            (connection, schema) -> {
              List<String> lines = new ArrayList<>();
              for (PolicyRule rule : named) {
                problem(connection, schema, policy, rule)
                    .ifPresent(why -> lines.add("`" + rule + "` has no effect: " + why));
              }
              return lines;
            });
  }

  /** For the status: the commands that end recurring conflicts. */
  public List<String> hints(long nowMillis) {
    RuleHints hints =
        file.sides().status().read("read the conflict log", in -> new RuleHints(in, nowMillis));
    return Stream.concat(
            hint(
                hints.counters(),
                "concurrent updates keep losing counts; if the application only adds to these columns, run `%s`"),
            hint(
                hints.caches(),
                "nodes keep filling the same rows at once; if these tables are caches, run `%s`"))
        .toList();
  }

  private Stream<String> hint(List<PolicyRule> rules, String text) {
    MergePolicy policy = present();
    List<PolicyRule> useful =
        rules.stream()
            .filter(
                rule -> !policy.rules().contains(rule) && problems(policy, List.of(rule)).isEmpty())
            .filter(
                rule ->
                    rule.columns().stream()
                        .noneMatch(it -> policy.counts(rule.table().orElseThrow(), it)))
            .sorted(Comparator.comparing(PolicyRule::toString))
            .toList();
    return useful.isEmpty()
        ? Stream.empty()
        : Stream.of(text.formatted(PolicyRule.command(useful)));
  }

  private static Optional<String> problem(
      Connection connection, DatabaseSchema schema, MergePolicy policy, PolicyRule rule)
      throws SQLException {
    String name = rule.table().orElseThrow();
    Optional<TableSchema> table =
        schema.tables().values().stream().filter(it -> Sql.fold(it.name()).equals(name)).findAny();
    if (table.isEmpty()) {
      return Optional.of("there is no such replicated table");
    }
    if (rule.kind() != PolicyRule.Kind.OVERWRITE
        && rule.kind() != PolicyRule.Kind.DISPOSABLE
        && !policy.merges(name)) {
      return Optional.of("the table does not merge");
    }
    ColumnTies ties = ColumnTies.read(connection, table.get());
    for (String column : rule.columns()) {
      if (!ties.columns().contains(column)) {
        return Optional.of("the table has no stored column " + column + " outside its key");
      }
    }
    if (rule.kind() == PolicyRule.Kind.UPSERT
        && ties.columns().stream().noneMatch(column -> policy.counts(name, column))) {
      return Optional.of("the table has no declared counter");
    }
    return rule.kind() == PolicyRule.Kind.COUNTER
        ? rule.columns().stream().findAny().flatMap(ties::whyNoCounter)
        : Optional.empty();
  }

  /** Whether several nodes write; false until rows are about to be sent. */
  public boolean merges() {
    return file.sides().beforeImages().isActive();
  }

  /** As of the file's position. */
  public MergePhase phase() {
    return file.sides().memory().phase();
  }

  /** Whether the file can apply no rows without a mirror. */
  public boolean needsMirror() {
    return phase().needsMirror(file.sides().memory().state().writers().hasOneWriter());
  }

  /** Takes the before-images from there. Call before anything is captured. */
  public void use(MirrorLink mirror) {
    file.whenMoving(sides -> sides.beforeImages().use(mirror));
    file.sides().beforeImages().use(mirror);
  }

  /** Runs something while no capture is under way. */
  public void betweenCaptures(Runnable action) {
    file.sides().beforeImages().change(action);
  }
}
