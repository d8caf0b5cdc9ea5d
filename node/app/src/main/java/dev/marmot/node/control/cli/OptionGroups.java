package dev.marmot.node.control.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Groups the options of {@code marmot run} by task. Pure functions. */
final class OptionGroups {
  static final List<String> COMMON =
      List.of(
          "db-path",
          "data-dir",
          "node-id",
          "bootstrap",
          "join",
          "cluster-secret-file",
          "writers",
          "exec",
          "proxy",
          "proxy-to");

  /** Headings, with patterns of names. An option belongs to the first that matches. */
  private static final List<Map.Entry<String, String>> GROUPS =
      List.of(
          Map.entry(
              "Configuration and addresses", "config|state-dir|raft-path|bind.*|advertise|cluster"),
          Map.entry(
              "Membership",
              "bootstrap-expect|replace|adopt|seed-from|merge-into|witness.*|non-voting|create-db|follow"),
          Map.entry("Security", "tls-.*|pane-.*|insecure|users-file"),
          Map.entry(
              "The primary and its application", "standby-writes|candidate|primary-lease|exec-.*"),
          Map.entry("Proxy", "proxy-.*"),
          Map.entry(
              "What replicates",
              "exclude|replicate-schema|load-extension|version-dependent-tables|max-row-bytes"),
          Map.entry("Keys and conflicts", "no-key-blocks|key-reserve|max-conflict.*"),
          Map.entry("Backups", "snapshot-.*|restore-.*"),
          Map.entry("Change feed", "feed.*|sink"),
          Map.entry("Monitoring", "log-level|log-format|otlp-url|verify-every|verbose"),
          Map.entry(
              "Tuning",
              "shards|max-.*|inline-limit|large-transactions|apply-wait-millis|schema-max-hold"),
          Map.entry(
              "For the command lines of earlier versions",
              "cleanup|replicate|.*-snapshot|nats-url|.*-prefix|log-replicas|seq-map-path"),
          Map.entry("Other options", ".*"));

  private OptionGroups() {}

  /** The examples follow the common options, where a reader still finds them. */
  static String render(Help help, String examples) {
    CommandSpec run = help.commandSpec();
    List<OptionSpec> common = COMMON.stream().map(name -> run.findOption("--" + name)).toList();
    List<OptionSpec> remaining = new ArrayList<>(run.options());
    remaining.removeAll(common);
    StringBuilder text = new StringBuilder(list(help, "Common options", common)).append(examples);
    for (Map.Entry<String, String> group : GROUPS) {
      List<OptionSpec> options =
          remaining.stream()
              .filter(option -> option.longestName().substring(2).matches(group.getValue()))
              .toList();
      remaining.removeAll(options);
      text.append(list(help, group.getKey(), options));
    }
    return text.toString();
  }

  private static String list(Help help, String heading, List<OptionSpec> options) {
    return "%n%s:%n%s".formatted(heading, help.optionListExcludingGroups(options));
  }
}
