package dev.marmot.node.cli;

import dev.marmot.node.config.ConfigFault;
import dev.marmot.node.config.ConfigFile;
import dev.marmot.node.config.InvalidConfigException;
import dev.marmot.node.config.Settings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** The options of {@code marmot run}, from wherever they were said. Pure but for the file. */
final class RunOptions {
  static final String CONFIG = "config";
  private static final Set<String> NOT_IN_FILES =
      Set.of(CONFIG, "cleanup", "save-snapshot", "help", "version");

  private RunOptions() {}

  /** What was given on the command line, by name. */
  static Map<String, String> given(ParseResult given) {
    Map<String, String> options = new HashMap<>();
    for (OptionSpec option : given.matchedOptions()) {
      Object value = option.getValue();
      if (value instanceof String text) {
        options.put(option.longestName().substring(2), text);
      } else if (value instanceof String[] texts) {
        options.put(option.longestName().substring(2), String.join(",", texts));
      }
    }
    Optional<String> word = Optional.ofNullable(given.matchedPositionalValue(0, (String) null));
    DatabaseOption.one("db-path", Optional.ofNullable(options.get("db-path")), word)
        .ifPresent(file -> options.put("db-path", file));
    return options;
  }

  /**
   * All of them together.
   *
   * @param given on the command line
   * @throws InvalidConfigException when the configuration file cannot be used
   */
  static Settings all(CommandSpec run, Map<String, String> given, Map<String, String> environment) {
    String file =
        given.getOrDefault(CONFIG, environment.getOrDefault(Settings.variable(CONFIG), ""));
    Map<String, String> inFile = file.isEmpty() ? Map.of() : ConfigFile.read(Path.of(file));
    Set<String> names = names(run);
    List<ConfigFault> unknown = new ArrayList<>();
    for (Map.Entry<String, String> entry : inFile.entrySet()) {
      if (!names.contains(entry.getKey())) {
        String like = suggestion(run, entry.getKey());
        unknown.add(
            new ConfigFault(
                entry.getKey(), "is not an option of marmot run" + like, entry.getValue()));
      }
    }
    if (!unknown.isEmpty()) {
      throw new InvalidConfigException(unknown);
    }
    return Settings.of(given, environment, inFile, file, names);
  }

  /** What may stand in a file or in the environment. */
  static Set<String> names(CommandSpec run) {
    Set<String> names = new TreeSet<>();
    run.options().forEach(option -> names.add(option.longestName().substring(2)));
    names.removeAll(NOT_IN_FILES);
    return names;
  }

  /** The option that was probably meant; the command line has to guess, too. */
  private static String suggestion(CommandSpec run, String name) {
    try {
      var unused = new CommandLine(run).parseArgs("--" + name);
      return "";
    } catch (UnmatchedArgumentException e) {
      return e.getSuggestions().stream()
          .findFirst()
          .map(like -> "; did you mean " + like.replaceFirst("^--", "") + "?")
          .orElse("");
    } catch (CommandLine.ParameterException e) {
      return "";
    }
  }
}
