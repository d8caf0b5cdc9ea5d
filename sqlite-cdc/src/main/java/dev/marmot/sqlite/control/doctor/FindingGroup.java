package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.control.doctor.Report.Finding;
import dev.marmot.sqlite.control.doctor.Report.Level;
import dev.marmot.sqlite.control.doctor.Report.Topic;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Findings of one kind: they have the same level and the same remedy. Immutable.
 *
 * @param findings at least one
 */
public record FindingGroup(List<Finding> findings) {
  private static final String TABLE = "table ";

  public FindingGroup {
    findings = List.copyOf(findings);
  }

  /** The groups in the order of their first findings. */
  public static List<FindingGroup> of(List<Finding> findings) {
    Map<List<Object>, List<Finding>> groups = new LinkedHashMap<>();
    for (Finding finding : findings) {
      String remedy = finding.advice().isEmpty() ? finding.what() : finding.advice();
      groups
          .computeIfAbsent(
              List.of(finding.level(), finding.topic(), remedy), key -> new ArrayList<>())
          .add(finding);
    }
    return groups.values().stream().map(FindingGroup::new).toList();
  }

  public Level level() {
    return findings.get(0).level();
  }

  public String advice() {
    return findings.get(0).advice();
  }

  Topic topic() {
    return findings.get(0).topic();
  }

  /** One line for each distinct text, with all the subjects that it applies to. */
  public List<String> lines() {
    Map<String, List<Finding>> texts = new LinkedHashMap<>();
    findings.forEach(f -> texts.computeIfAbsent(f.what(), what -> new ArrayList<>()).add(f));
    return texts.entrySet().stream()
        .map(text -> subjects(text.getValue(), Integer.MAX_VALUE) + ": " + text.getKey())
        .toList();
  }

  /** As in {@code tables a, b and 3 more}. */
  static String subjects(List<Finding> findings, int most) {
    List<String> subjects = findings.stream().map(Finding::subject).distinct().toList();
    boolean tables = subjects.size() > 1 && subjects.stream().allMatch(s -> s.startsWith(TABLE));
    List<String> shown =
        subjects.stream().limit(most).map(s -> tables ? s.substring(TABLE.length()) : s).toList();
    return (tables ? "tables " : "")
        + String.join(", ", shown)
        + (subjects.size() > most ? " and " + (subjects.size() - most) + " more" : "");
  }
}
