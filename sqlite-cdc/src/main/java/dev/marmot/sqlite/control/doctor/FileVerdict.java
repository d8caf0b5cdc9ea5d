package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.control.doctor.Report.Finding;
import dev.marmot.sqlite.control.doctor.Report.Level;
import dev.marmot.sqlite.control.doctor.Report.Topic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A report in at most ten lines: whether the file replicates, how many nodes may write it, and what
 * to set. Immutable.
 *
 * @param singleWriter whether nodes that merely insert at the same time can lose data
 */
public record FileVerdict(boolean singleWriter, List<String> lines) {
  static final int MOST_LINES = 10;
  private static final int MOST_NAMES = 4;
  private static final int MOST_RULES = 10;
  private static final String SEVERAL = "Writers: several nodes";

  private static final Map<Topic, String> LOSSES =
      Map.of(
          Topic.DOCUMENTS,
          "concurrent inserts get the same rowid unless the application gives distinct ones; a row is lost",
          Topic.NUMBERED,
          "concurrent inserts can take the same next number; a row is lost",
          Topic.COUNTER,
          "concurrent writes can falsify counts that a trigger keeps");

  public FileVerdict {
    lines = List.copyOf(lines);
  }

  /** Which lines are kept when there are too many, the most important first. */
  private enum Rank {
    ESSENTIAL,
    LOSS,
    PROBLEM,
    TOOL,
    OPTION,
    WARNING
  }

  /**
   * @param findings how many problems or warnings it stands for
   */
  private record Line(Rank rank, String text, int findings) {}

  /** Summarises the report on the file of this name. */
  public static FileVerdict of(String file, Report report) {
    return of(file, report, false);
  }

  /** The same; with one primary, it leaves out what concerns only concurrent writers. */
  public static FileVerdict of(String file, Report report, boolean onePrimary) {
    List<Finding> losses =
        report.findings().stream().filter(f -> LOSSES.containsKey(f.topic())).toList();

    List<Line> lines = new ArrayList<>();
    lines.add(essential(headline(file, report)));
    List<FindingGroup> groups = FindingGroup.of(report.findings());
    for (FindingGroup group : groups) {
      if (group.level() == Level.PROBLEM) {
        lines.add(withRemedy("Problem", group, lines.size() == 1 ? Rank.ESSENTIAL : Rank.PROBLEM));
      }
    }
    if (!report.replicated().isEmpty()) {
      lines.addAll(
          onePrimary
              ? List.of(
                  essential("Writers: one primary (--writers primary), so no writes conflict."))
              : writers(report, losses));
      if (!onePrimary) {
        lines.addAll(rules(report, false, "If the application only adds to these columns, run"));
        lines.addAll(rules(report, true, "If these tables are caches, run"));
      }
      lines.add(
          essential(
              "Set in the application: a busy timeout of 5 s, BEGIN IMMEDIATE for writes, and no journal mode but WAL."));
    }
    groups.stream()
        .filter(group -> group.level() == Level.WARNING && !LOSSES.containsKey(group.topic()))
        .filter(group -> !onePrimary || group.topic() != Topic.CHOSEN_KEY)
        .forEach(group -> lines.add(warning(group)));
    return new FileVerdict(!losses.isEmpty(), fit(lines));
  }

  /** The same for an application that needs one writer, although no insert would be lost. */
  public FileVerdict advisingPrimary(String reason) {
    return new FileVerdict(
        singleWriter,
        lines.stream()
            .map(
                line ->
                    line.startsWith(SEVERAL)
                        ? "Writers: set --writers primary; " + reason + "."
                        : line)
            .toList());
  }

  private static List<Line> rules(Report report, boolean caches, String condition) {
    List<PolicyRule> rules =
        report.rules().stream()
            .filter(it -> (it.kind() == PolicyRule.Kind.DISPOSABLE) == caches)
            .limit(MOST_RULES)
            .toList();
    return rules.isEmpty()
        ? List.of()
        : List.of(new Line(Rank.OPTION, condition + ": " + PolicyRule.command(rules), 0));
  }

  private static String headline(String file, Report report) {
    int tables = report.replicated().size();
    return "%s: %s (%d %s)"
        .formatted(
            file,
            report.replicates() ? "can be replicated" : "CANNOT BE REPLICATED AS IT IS",
            tables,
            tables == 1 ? "table replicates" : "tables replicate");
  }

  private static Line withRemedy(String level, FindingGroup group, Rank rank) {
    String advice = group.advice().isEmpty() ? "" : "; " + group.advice();
    String text = "%s, %s: %s%s".formatted(level, names(group.findings()), first(group), advice);
    return new Line(rank, text, group.findings().size());
  }

  /** What follows a colon explains the finding, and is left to the details. */
  private static Line warning(FindingGroup group) {
    if (group.topic() == Topic.TOOL) {
      return withRemedy("Warning", group, Rank.TOOL);
    }
    String text =
        "Warning, %s: %s".formatted(names(group.findings()), first(group).split(": ", 2)[0]);
    return new Line(
        group.topic() == Topic.VERSION ? Rank.LOSS : Rank.WARNING, text, group.findings().size());
  }

  private static List<Line> writers(Report report, List<Finding> losses) {
    if (losses.isEmpty()) {
      List<Finding> unique = about(report, Topic.UNIQUE);
      return List.of(
          essential(
              SEVERAL
                  + " (--writers all), if they write different rows"
                  + (unique.isEmpty() ? "" : " and different UNIQUE values (" + names(unique) + ")")
                  + "; otherwise set --writers primary."));
    }
    List<Line> lines = new ArrayList<>();
    lines.add(
        essential("Writers: ONE NODE ONLY; set --writers primary. With several writing nodes:"));
    for (Topic topic : losses.stream().map(Finding::topic).distinct().sorted().toList()) {
      List<Finding> found = about(report, topic);
      lines.add(new Line(Rank.LOSS, "  " + names(found) + ": " + LOSSES.get(topic), found.size()));
    }
    return List.copyOf(lines);
  }

  /** Keeps the lines of the highest ranks in their order, and adds the last one. */
  private static List<String> fit(List<Line> lines) {
    Set<Line> kept =
        lines.stream()
            .sorted(Comparator.comparing(Line::rank))
            .limit(MOST_LINES - 1)
            .collect(Collectors.toSet());
    int omitted = lines.stream().filter(l -> !kept.contains(l)).mapToInt(Line::findings).sum();
    List<String> texts = new ArrayList<>();
    lines.stream().distinct().filter(kept::contains).forEach(line -> texts.add(line.text()));
    texts.add(
        "--verbose shows details and remedies"
            + (omitted == 0 ? "." : ", and " + omitted + " more problems or warnings."));
    return texts;
  }

  private static List<Finding> about(Report report, Topic topic) {
    return report.findings().stream().filter(finding -> finding.topic() == topic).toList();
  }

  private static String names(List<Finding> findings) {
    return FindingGroup.subjects(findings, MOST_NAMES);
  }

  /** The texts of a group can differ in names and numbers, so one is marked as an example. */
  private static String first(FindingGroup group) {
    return (group.lines().size() > 1 ? "in the first, " : "") + group.findings().get(0).what();
  }

  private static Line essential(String text) {
    return new Line(Rank.ESSENTIAL, text, 0);
  }
}
