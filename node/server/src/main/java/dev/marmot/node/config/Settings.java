package dev.marmot.node.config;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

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
   * Joins them.
   *
   * @param names of all options
   * @param file what the configuration file says
   * @param source what that file is called
   */
  public static Settings of(
      Map<String, String> options,
      Map<String, String> environment,
      Map<String, String> file,
      String source,
      Set<String> names) {
    Map<String, Setting> all = new HashMap<>();
    file.forEach((name, value) -> all.put(name, new Setting(value, source)));
    for (String name : names) {
      String variable = variable(name);
      String value = environment.get(variable);
      if (value != null) {
        all.put(name, new Setting(value, variable));
      }
    }
    options.forEach((name, value) -> all.put(name, new Setting(value, "--" + name)));
    return new Settings(all);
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
