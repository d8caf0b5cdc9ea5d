package dev.marmot.node.config;

import dev.marmot.node.common.units.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * This node's part in choosing a primary. Immutable.
 *
 * @param onePrimary the cluster gets a primary, unless its order log has a setting already
 * @param standbyWrites writes on standbys replicate in that cluster
 * @param lease how long the other nodes wait for a silent primary
 */
public record ElectionConfig(
    boolean onePrimary, boolean standbyWrites, Candidacy candidacy, Duration lease) {
  private static final Duration DEFAULT_LEASE = Duration.ofSeconds(2);
  private static final Duration LONGEST_LEASE = Duration.ofMinutes(5);

  /** Whether a node stands for election. */
  public enum Candidacy {
    PREFERRED,
    ELIGIBLE,
    NEVER
  }

  static void describe(List<NodeOptions.Option> spec) {
    NodeOptions.value(
        spec,
        "writers",
        "all|primary",
        "Which nodes may write: all (default), or one primary that fails over, so that writes never conflict. Later changes need marmot writers.");
    NodeOptions.value(
        spec,
        "standby-writes",
        "refuse|replicate",
        "With --writers primary, what happens to writes on a standby; default refuse.");
    NodeOptions.value(
        spec,
        "candidate",
        "preferred|eligible|never",
        "Whether this node may become the primary; default eligible.");
    NodeOptions.value(
        spec,
        "primary-lease",
        "TIME",
        "Silence after which a primary is replaced; default 2s. The primary's value counts.");
  }

  static ElectionConfig read(ConfigValues values) {
    return new ElectionConfig(
        word(values, "writers", "all", "primary").equals("primary")
            || DirectoryConfig.isGiven(values),
        word(values, "standby-writes", "refuse", "replicate").equals("replicate"),
        Candidacy.valueOf(
            word(values, "candidate", "eligible", "preferred", "never").toUpperCase(Locale.ROOT)),
        values.read("primary-lease", ElectionConfig::lease).orElse(DEFAULT_LEASE));
  }

  /** The first word is the default. */
  private static String word(ConfigValues values, String option, String... words) {
    return values.word(option, words).orElse(words[0]);
  }

  private static Duration lease(String text) {
    Duration lease = Durations.parse(text);
    if (lease.toSeconds() < 1 || lease.compareTo(LONGEST_LEASE) > 0) {
      throw new IllegalArgumentException("must be from 1s to 5m");
    }
    return lease;
  }
}
