package dev.marmot.node.config;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The options of a node by name, each with where it was said: on the command line, which counts
 * most, in the environment, or in a configuration file. Immutable.
 */
public record Settings(Map<String, Setting> all) {
  /** Before the name of an option in the environment: {@code MARMOT_DB_PATH} is db-path. */
  private static final String PREFIX = "MARMOT_";

  /**
   * One of them.
   *
   * @param source as an operator names it
   */
  public record Setting(String value, String source) {}

  public Settings {
    all = Map.copyOf(all);
  }

  /**
   * Joins them, and reads the configuration file that the options or the environment name.
   *
   * @param hint what to append to the complaint about an unknown key of that file
   * @throws InvalidConfigException when the file cannot be used
   */
  public static Settings read(
      Map<String, String> options, Map<String, String> environment, UnaryOperator<String> hint) {
    String file = fileName(options, environment);
    Map<String, String> inFile = file.isEmpty() ? Map.of() : ConfigFile.read(Path.of(file), hint);
    Map<String, Setting> all = new HashMap<>();
    inFile.forEach((name, value) -> all.put(name, new Setting(value, file)));
    for (String name : NodeOptions.names()) {
      String variable = variable(name);
      String value = environment.get(variable);
      if (value != null) {
        all.put(name, new Setting(value, variable));
      }
    }
    options.forEach((name, value) -> all.put(name, new Setting(value, "--" + name)));
    return new Settings(all);
  }

  /** The configuration file that the options or the environment name. */
  public static Optional<Path> file(Map<String, String> options, Map<String, String> environment) {
    return Optional.of(fileName(options, environment))
        .filter(name -> !name.isEmpty())
        .map(Path::of);
  }

  private static String fileName(Map<String, String> options, Map<String, String> environment) {
    return options.getOrDefault(
        NodeOptions.CONFIG, environment.getOrDefault(variable(NodeOptions.CONFIG), ""));
  }

  /** What an option is called in the environment. */
  public static String variable(String name) {
    return PREFIX + name.replace('-', '_').toUpperCase(Locale.ROOT);
  }

  /** Values only, for {@link NodeConfigLoader}. */
  public Map<String, String> values() {
    Map<String, String> values = new TreeMap<>();
    all.forEach((name, setting) -> values.put(name, setting.value()));
    return values;
  }
}
