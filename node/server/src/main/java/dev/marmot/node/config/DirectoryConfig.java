package dev.marmot.node.config;

import dev.marmot.directory.Exclusions;
import dev.marmot.node.common.units.Lists;
import java.util.List;
import java.util.Optional;

/**
 * The replication of a directory, whose path is {@link NodeConfig#database}. Immutable.
 *
 * @param excluded the paths that do not replicate
 */
public record DirectoryConfig(Exclusions excluded) {
  /** The option that names the directory. */
  public static final String OPTION = "data-dir";

  /** Options that would have no effect, although the operator relies on them. */
  private static final List<String> FOR_ROWS =
      List.of(
          "db-path",
          "create-db",
          "adopt",
          "merge-into",
          "feed",
          "sink",
          "nats-url",
          "save-snapshot",
          "verify-every");

  static void describe(List<NodeOptions.Option> spec) {
    NodeOptions.value(
        spec,
        OPTION,
        "DIR",
        "Replicate all databases and files in DIR from one primary, in place of FILE. Requires --exec.");
  }

  static boolean isGiven(ConfigValues values) {
    return values.given(OPTION).isPresent();
  }

  static Optional<DirectoryConfig> read(ConfigValues values) {
    if (!isGiven(values)) {
      return Optional.empty();
    }
    values.refuseAll(FOR_ROWS, "must not be given with data-dir: it is for a single database");
    refuse(values, "writers", "all");
    refuse(values, "standby-writes", "replicate");
    refuse(values, "proxy-forward", "writes");
    if (values.given(ExecConfig.OPTION).isEmpty()) {
      values.fault(
          OPTION,
          "needs --exec, because the application may run only on the primary",
          values.given(OPTION).orElseThrow());
    }
    return Optional.of(
        new DirectoryConfig(
            values
                .read("exclude", text -> new Exclusions(Lists.parse(text)))
                .orElseGet(() -> new Exclusions(List.of()))));
  }

  private static void refuse(ConfigValues values, String option, String word) {
    if (values.given(option).filter(word::equalsIgnoreCase).isPresent()) {
      values.fault(
          option, "must not be given with data-dir: only the primary runs the application", word);
    }
  }
}
