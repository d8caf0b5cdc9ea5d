package dev.marmot.node.embed;

import dev.marmot.node.common.units.Booleans;
import dev.marmot.node.config.ConfigFault;
import dev.marmot.node.config.DirectoryConfig;
import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.config.InvalidConfigException;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.node.config.NodeOptions;
import dev.marmot.node.config.Settings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * What {@link Marmot#open} was given. Immutable.
 *
 * @param allowSecondSqlite the application promises that no other copy of SQLite opens the file
 * @param warnings about options that are deprecated, unsafe or without effect
 */
record EmbeddedOptions(NodeConfig config, boolean allowSecondSqlite, List<String> warnings) {
  private static final String SECOND_SQLITE = "allow-second-sqlite";

  /** They configure the control API, the logging backend or the process. */
  private static final Set<String> SIDECAR_ONLY =
      Set.of(
          "bind-pane",
          "users-file",
          "pane-tls-cert",
          "pane-tls-key",
          "pane-client-ca",
          "exec",
          "exec-stop",
          "exec-grace",
          "exec-env",
          "exec-wait",
          "follow",
          "log-level",
          "log-format",
          "cleanup",
          "save-snapshot");

  /** Throws an {@link InvalidConfigException} with all faults. */
  static EmbeddedOptions read(Map<String, String> options, Map<String, String> environment) {
    Map<String, String> values =
        new TreeMap<>(Settings.read(options, environment, name -> "").values());
    String second = Objects.requireNonNullElse(values.remove(SECOND_SQLITE), "false");
    if (!Booleans.isTrue(second) && !Booleans.isFalse(second)) {
      throw new InvalidConfigException(
          List.of(new ConfigFault(SECOND_SQLITE, "must be true or false", second)));
    }
    if (values.containsKey(DirectoryConfig.OPTION)) {
      throw new InvalidConfigException(
          List.of(
              new ConfigFault(
                  DirectoryConfig.OPTION, "cannot be embedded; use `marmot run --data-dir`", "")));
    }
    Map<String, String> effective = new TreeMap<>(values);
    effective.remove(ExecConfig.OPTION); // the application would start itself
    NodeConfig config = NodeConfigLoader.load(effective, environment);

    if (config.witness()) {
      throw new InvalidConfigException(
          List.of(
              new ConfigFault(
                  "witness", "cannot be embedded; use `marmot run --witness`", "true")));
    }
    List<String> warnings = new ArrayList<>(config.notes());
    Set<String> known = NodeOptions.names();
    for (String name : values.keySet()) {
      if (SIDECAR_ONLY.contains(name)) {
        warnings.add("option %s has no effect on an embedded node; remove it".formatted(name));
      } else if (!known.contains(name) && !name.equals(NodeOptions.CONFIG)) {
        warnings.add("option %s is unknown and ignored; see `marmot run --help`".formatted(name));
      }
    }
    return new EmbeddedOptions(config, Booleans.isTrue(second), List.copyOf(warnings));
  }
}
