package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.control.doctor.Report.Finding;
import dev.marmot.sqlite.control.doctor.Report.Level;
import dev.marmot.sqlite.control.doctor.Report.Topic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Gathers findings. Confined to one thread. */
final class Findings {
  private final List<Finding> all = new ArrayList<>();

  private final List<PolicyRule> rules = new ArrayList<>();

  void suggest(List<PolicyRule> more) {
    rules.addAll(more);
  }

  List<PolicyRule> rules() {
    return rules;
  }

  void problem(String subject, String what, String advice) {
    all.add(new Finding(Level.PROBLEM, Topic.OTHER, subject, what, advice));
  }

  void warning(String subject, String what, String advice) {
    all.add(new Finding(Level.WARNING, Topic.OTHER, subject, what, advice));
  }

  void warning(Topic topic, String subject, String what, String advice) {
    all.add(new Finding(Level.WARNING, topic, subject, what, advice));
  }

  void note(Topic topic, String subject, String what, String advice) {
    all.add(new Finding(Level.NOTE, topic, subject, what, advice));
  }

  void note(String subject, String what, String advice) {
    all.add(new Finding(Level.NOTE, Topic.OTHER, subject, what, advice));
  }

  /** A refusal says why and, after the semicolon, what to do. */
  void refusal(String table, String reason) {
    int cut = reason.lastIndexOf("; ");
    problem(
        "table " + table,
        "it is not replicated: " + (cut < 0 ? reason : reason.substring(0, cut)),
        cut < 0 ? "" : reason.substring(cut + 2));
  }

  List<Finding> worstFirst() {
    return all.stream().sorted(Comparator.comparing(Finding::level)).toList();
  }
}
