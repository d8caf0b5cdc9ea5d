package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.capture.patch.PolicyRule;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the examination of a file found. Immutable.
 *
 * @param facts settings of the file by name
 * @param replicated names of the tables that replicate
 * @param findings the worst first
 * @param rules those that the names of columns and tables suggest
 */
public record Report(
    Map<String, String> facts,
    List<String> replicated,
    List<Finding> findings,
    List<PolicyRule> rules) {
  public Report {
    facts = Map.copyOf(new TreeMap<>(facts));
    replicated = List.copyOf(replicated);
    findings = List.copyOf(findings);
    rules = List.copyOf(rules);
  }

  /** The same for a cluster that gets these rules. */
  public Report given(List<PolicyRule> added) {
    return new Report(
        facts, replicated, findings, rules.stream().filter(it -> !added.contains(it)).toList());
  }

  /** Whether nothing keeps the file, or one of its tables, from replicating. */
  public boolean replicates() {
    return findings.stream().noneMatch(finding -> finding.level() == Level.PROBLEM);
  }

  /** How much a finding matters. */
  public enum Level {
    /** It keeps the file or a table from replicating. */
    PROBLEM,
    /** It replicates, but something will surprise. */
    WARNING,
    /** Good to know. */
    NOTE
  }

  /** What a finding is about, where the {@link FileVerdict} depends on it. */
  public enum Topic {
    /** A UNIQUE value that the application counts up. */
    NUMBERED,
    /** A full-text or R-Tree table, whose rowids may be counted up in the same way. */
    DOCUMENTS,
    /** A trigger that counts. */
    COUNTER,

    /** A referenced key that two nodes can give to different rows. */
    CHOSEN_KEY,
    /** Another tool that needs a setting. */
    TOOL,
    /** A stored value that depends on the SQLite version. */
    VERSION,
    UNIQUE,
    OTHER
  }

  /**
   * One finding.
   *
   * @param subject {@code file}, {@code application}, {@code table <name>} or the name of a tool
   * @param advice what to do; empty when nothing is to be done
   */
  public record Finding(Level level, Topic topic, String subject, String what, String advice) {}
}
