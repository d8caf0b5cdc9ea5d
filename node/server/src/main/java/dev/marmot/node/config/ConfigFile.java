package dev.marmot.node.config;

import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/** A configuration file: YAML, with the names of the options as keys. Pure but for reading it. */
public final class ConfigFile {
  private static final long MOST_BYTES = 1 << 20;

  private ConfigFile() {}

  /**
   * Reads one; lists become texts with commas.
   *
   * @throws InvalidConfigException when it is not there, or no such file
   */
  public static Map<String, String> read(Path file) {
    Object content;
    try {
      if (Files.size(file) > MOST_BYTES) {
        throw invalid("must be a configuration file, and is larger than 1 MiB", file);
      }
      content = new Load(LoadSettings.builder().build()).loadFromString(Files.readString(file));
    } catch (IOException e) {
      throw invalid("cannot be read: " + FileFaults.advice(e), file);
    } catch (YamlEngineException e) {
      throw invalid("is no YAML: " + firstLine(e), file);
    } catch (StackOverflowError e) { // the library has no limit of its own
      throw invalid("is nested too deeply", file);
    }
    if (content == null) {
      return Map.of();
    }
    if (!(content instanceof Map<?, ?> map)) {
      throw invalid("must have lines such as `db-path: /srv/app.db`", file);
    }
    Map<String, String> values = new TreeMap<>();
    List<ConfigFault> faults = new ArrayList<>();
    map.forEach(
        (key, value) -> {
          String name = isNested(key) ? "config" : String.valueOf(key).replace('.', '-');
          if (isNested(key)
              || value instanceof Map
              || (value instanceof Collection<?> list
                  && list.stream().anyMatch(ConfigFile::isNested))) {
            faults.add(new ConfigFault(name, "must be a value, not a section", file.toString()));
          } else if (value instanceof Collection && name.equals(ExecConfig.OPTION)) {
            faults.add(
                new ConfigFault(name, "must be one command line, not a list", file.toString()));
          } else {
            values.put(name, text(value));
          }
        });
    if (!faults.isEmpty()) {
      throw new InvalidConfigException(faults);
    }
    return values;
  }

  private static boolean isNested(@Nullable Object value) {
    return value instanceof Map || value instanceof Collection;
  }

  private static String firstLine(YamlEngineException failure) {
    return String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
  }

  private static String text(@Nullable Object value) {
    return value instanceof List<?> list
        ? list.stream().map(String::valueOf).collect(Collectors.joining(","))
        : value == null ? "" : String.valueOf(value);
  }

  private static InvalidConfigException invalid(String problem, Path file) {
    return new InvalidConfigException(List.of(new ConfigFault("config", problem, file.toString())));
  }
}
