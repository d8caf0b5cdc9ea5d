package dev.marmot.node.config;

import dev.marmot.node.common.text.TextFiles;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.constructor.StandardConstructor;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/** A configuration file: YAML, with the names of the options as keys. Confined to one thread. */
public final class ConfigFile {
  private static final LoadSettings SETTINGS = LoadSettings.builder().build();

  private final Path file;
  private final Map<String, Integer> lines = new HashMap<>();

  private ConfigFile(Path file) {
    this.file = file;
  }

  /**
   * Reads one; lists become texts with commas.
   *
   * @param hint what to append to the complaint about an unknown key
   * @throws InvalidConfigException with the line of each fault
   */
  public static Map<String, String> read(Path file, UnaryOperator<String> hint) {
    return new ConfigFile(file).values(hint);
  }

  /** Returns the text that {@link #read} turns into these options. */
  public static String format(Map<String, String> options) {
    StringBuilder text =
        new StringBuilder("# Options of `marmot run`. Restart the node after a change.\n");
    new TreeMap<>(options)
        .forEach(
            (name, value) -> text.append(name).append(": ").append(quoted(value)).append('\n'));
    return text.toString();
  }

  private static String quoted(String value) {
    return value
        .codePoints()
        .mapToObj(
            point ->
                point == '"' || point == '\\'
                    ? "\\" + (char) point
                    : Character.isISOControl(point)
                        ? "\\x%02x".formatted(point)
                        : Character.toString(point))
        .collect(Collectors.joining("", "\"", "\""));
  }

  private Map<String, String> values(UnaryOperator<String> hint) {
    Object content = load();
    if (content == null) {
      return new HashMap<>();
    }
    if (!(content instanceof Map<?, ?> map)) {
      throw invalid("must have lines such as `db-path: /srv/app.db`, with a space after the colon");
    }
    Map<String, String> values = new TreeMap<>();
    List<ConfigFault> faults = new ArrayList<>();
    map.forEach(
        (key, value) -> {
          String name = isNested(key) ? "config" : String.valueOf(key).replace('.', '-');
          Integer line = isNested(key) ? null : lines.get(String.valueOf(key));
          String place = line == null ? file.toString() : file + ", line " + line;
          problem(name, isNested(key) ? Map.of() : value, hint)
              .ifPresentOrElse(
                  problem -> faults.add(new ConfigFault(name, problem, place)),
                  () -> values.put(name, text(value)));
        });
    if (!faults.isEmpty()) {
      throw new InvalidConfigException(faults);
    }
    return values;
  }

  private @Nullable Object load() {
    String text;
    try {
      text = TextFiles.read(file);
    } catch (IOException e) {
      throw invalid("cannot be read: " + FileFaults.advice(e));
    }
    try {
      var root = new Compose(SETTINGS).composeString(text);
      if (root.orElse(null) instanceof MappingNode mapping) {
        for (NodeTuple entry : mapping.getValue()) {
          if (entry.getKeyNode() instanceof ScalarNode key) {
            key.getStartMark().ifPresent(mark -> lines.put(key.getValue(), mark.getLine() + 1));
          }
        }
      }
      return new StandardConstructor(SETTINGS).constructSingleDocument(root);
    } catch (YamlEngineException e) {
      throw invalid("is not valid YAML: " + YamlFaults.describe(e, text));
    } catch (StackOverflowError e) { // the library has no limit of its own
      throw invalid("is nested too deeply");
    }
  }

  private static Optional<String> problem(
      String name, @Nullable Object value, UnaryOperator<String> hint) {
    if (value instanceof Map
        || (value instanceof Collection<?> list && list.stream().anyMatch(ConfigFile::isNested))) {
      return Optional.of(
          "must be a value, not a section; put a value with brackets, braces or \": \" in quotes");
    } else if (!NodeOptions.names().contains(name)) {
      return Optional.of("is not an option of marmot run" + hint.apply(name));
    } else if (value instanceof Collection && ExecConfig.COMMANDS.contains(name)) {
      return Optional.of("must be one command line, not a list");
    } else if (text(value).contains("\uFFFD")) {
      return Optional.of("has bytes that are not UTF-8; save the file as UTF-8");
    }
    return Optional.empty();
  }

  private static boolean isNested(@Nullable Object value) {
    return value instanceof Map || value instanceof Collection;
  }

  private static String text(@Nullable Object value) {
    return value instanceof List<?> list
        ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
        : value == null ? "" : String.valueOf(value);
  }

  private InvalidConfigException invalid(String problem) {
    return new InvalidConfigException(List.of(new ConfigFault("config", problem, file.toString())));
  }
}
