package dev.marmot.node.control.cli;

import dev.marmot.node.config.InvalidConfigException;
import dev.marmot.node.config.Settings;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** The options of {@code marmot run}, from wherever they were said. Pure but for the file. */
final class RunOptions {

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
    return Settings.read(given, environment, name -> suggestion(run, name));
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
