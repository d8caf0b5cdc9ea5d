package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.MetaText;
import dev.marmot.sqlite.schema.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * How the cluster resolves concurrent writes in each table (docs/concepts/conflicts.md#the-policy).
 * The order log changes it, and the file stores it. Immutable.
 *
 * @param version counts the changes
 */
public record MergePolicy(long version, List<PolicyRule> rules) {
  /** The key in {@code __marmot_meta}. Snapshots keep it. */
  public static final String KEY = "merge_policy";

  /** Takes the place of a rule for all tables that is removed. */
  private static final PolicyRule OVERWRITE = PolicyRule.parse("overwrite *").get(0);

  /** Of a new cluster. */
  public static final MergePolicy MERGE = parse("0 merge *");

  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  public MergePolicy {
    rules = List.copyOf(rules);
  }

  /**
   * Reads a {@link #text}.
   *
   * @throws IllegalArgumentException if it is none
   */
  public static MergePolicy parse(String text) {
    int end = Math.max(0, text.indexOf(' '));
    return new MergePolicy(
        Long.parseLong(text.substring(0, end)), PolicyRule.parse(text.substring(end)));
  }

  /** The version, a space, and the rules with semicolons between them. */
  public String text() {
    return version
        + " "
        + rules.stream().map(PolicyRule::toString).collect(Collectors.joining("; "));
  }

  /** The next version. */
  public MergePolicy changed(List<PolicyRule> added, List<PolicyRule> removed) {
    List<PolicyRule> next = new ArrayList<>(rules);
    next.removeAll(removed);
    for (PolicyRule rule : added) {
      next.removeIf(other -> other.equals(rule) || other.excludes(rule));
      next.add(rule);
    }
    if (next.stream().noneMatch(OVERWRITE::excludes)) {
      next.add(OVERWRITE);
    }
    next.sort(Comparator.comparing(PolicyRule::kind).thenComparing(PolicyRule::toString));
    return new MergePolicy(version + 1, next);
  }

  /**
   * False for the rules {@code overwrite} and {@code disposable}. A rule for the table beats one
   * for all tables.
   */
  public boolean merges(String table) {
    return says(PolicyRule.Kind.MERGE, table)
        && of(PolicyRule.Kind.OVERWRITE, table).isEmpty()
        && !isDisposable(table);
  }

  /** Whether the table's rows may be lost without a trace, as those of a cache. */
  public boolean isDisposable(String table) {
    return !of(PolicyRule.Kind.DISPOSABLE, table).isEmpty();
  }

  /** Whether two inserts with one UNIQUE value never count as one row. */
  public boolean keepsDistinct(String table) {
    return !of(PolicyRule.Kind.DISTINCT, table).isEmpty()
        || (says(PolicyRule.Kind.DISTINCT, table)
            && of(PolicyRule.Kind.FOLLOW, table).isEmpty()
            && of(PolicyRule.Kind.UPSERT, table).isEmpty());
  }

  /** Whether a rule of this kind names the table, or all tables. */
  public boolean says(PolicyRule.Kind kind, String table) {
    return rules.stream()
        .anyMatch(rule -> rule.is(kind, table) || (rule.kind() == kind && rule.table().isEmpty()));
  }

  /** Whether a rule declares the column a counter, in a table that merges. */
  public boolean counts(String table, String column) {
    return merges(table) && names(PolicyRule.Kind.COUNTER, table, column);
  }

  /** Whether a rule puts the column into a group. */
  public boolean groups(String table, String column) {
    return names(PolicyRule.Kind.GROUP, table, column);
  }

  private boolean names(PolicyRule.Kind kind, String table, String column) {
    return of(kind, table).stream()
        .anyMatch(rule -> rule.columns().isEmpty() || rule.columns().contains(Sql.fold(column)));
  }

  boolean has(PolicyRule.Kind kind) {
    return rules.stream().anyMatch(rule -> rule.kind() == kind);
  }

  List<PolicyRule> of(PolicyRule.Kind kind, String table) {
    return rules.stream().filter(rule -> rule.is(kind, table)).toList();
  }

  /** What a file stores, which need not have Marmot's tables. */
  public static Optional<MergePolicy> load(Connection connection) throws SQLException {
    return MetaText.load(connection, KEY).map(MergePolicy::parse);
  }

  /** In a transaction. */
  public void save(Connection connection) throws SQLException {
    MetaText.save(connection, KEY, text());
  }

  /** Gives this policy to a file that has none and that no store has open. */
  public void saveAsFirst(Path database) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connect()) {
      if (load(connection).isEmpty()) {
        MetaText.commit(connection, "record the merge policy", KEY, text());
      }
    } catch (SQLException e) {
      throw file.explained("open", e);
    }
  }
}
