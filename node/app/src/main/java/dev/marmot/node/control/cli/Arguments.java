package dev.marmot.node.control.cli;

import dev.marmot.node.common.units.Booleans;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/** Marmot 0.3's way of writing options, brought into the usual one. Stateless. */
final class Arguments {
  private static final Pattern LONG_WITH_ONE_DASH =
      Pattern.compile("-[a-z][a-z-]+(=.*)?", Pattern.DOTALL);
  private static final Pattern GENERAL = Pattern.compile("--(pane|verbose)(=.*)?", Pattern.DOTALL);

  /** SQL that starts with a comment, which would be taken for an option. */
  private static final Pattern SQL_COMMENT = Pattern.compile("--[^=\\s]*\\s.*", Pattern.DOTALL);

  private static final Set<String> ABOUT = Set.of("-h", "--help", "-V", "--version");

  private Arguments() {}

  /** The value of {@code --cluster}. */
  static Optional<String> cluster(String... given) {
    List<String> words =
        Arrays.stream(given)
            .takeWhile(word -> !word.equals("--"))
            .flatMap(
                word ->
                    word.startsWith("--cluster=") ? Stream.of(word.split("=", 2)) : Stream.of(word))
            .toList();
    return words.stream().dropWhile(word -> !word.equals("--cluster")).skip(1).findFirst();
  }

  /** Whether the output is meant for a script. */
  static boolean json(String... given) {
    return Arrays.stream(given)
        .takeWhile(argument -> !argument.equals("--"))
        .anyMatch(
            argument ->
                argument.equals("--json")
                    || (argument.startsWith("--json=")
                        && Booleans.isTrue(argument.substring("--json=".length()))));
  }

  /** With {@code run} before the first option when no command is given. */
  static String[] withCommand(String... given) {
    List<String> words = Stream.of(given).map(Arguments::withTwoDashes).toList();
    int first = behindGeneral(words);
    boolean lacking =
        first == words.size()
            ? first > 0
            : words.get(first).startsWith("-") && !ABOUT.contains(words.get(first));
    return Stream.concat(lacking ? Stream.of("run") : Stream.empty(), Stream.of(given))
        .toArray(String[]::new);
  }

  private static String withTwoDashes(String word) {
    return LONG_WITH_ONE_DASH.matcher(word).matches() ? "-" + word : word;
  }

  /**
   * Gives each long option two dashes, and keeps all else from being read as an option: a value
   * with a dash joins its option, and a tool's words follow {@code --}. The parser must then allow
   * options as values.
   *
   * @throws ParameterException if another option stands in place of a value
   */
  static String[] separate(CommandLine marmot, String... given) {
    Deque<String> rest = new ArrayDeque<>(List.of(given));
    List<String> words = new ArrayList<>();
    CommandLine command = marmot;
    while (!rest.isEmpty() && !rest.getFirst().equals("--")) {
      if (command.isStopAtPositional() && !rest.getFirst().startsWith("-")) {
        words.add("--");
        break;
      }
      String word = withTwoDashes(rest.removeFirst());
      words.addAll(withValue(command, word, rest));
      command = command.getSubcommands().getOrDefault(word, command);
    }
    words.addAll(rest);
    return words.toArray(String[]::new);
  }

  /** Takes the value from the rest, if the word is an option that has one. */
  private static List<String> withValue(CommandLine command, String word, Deque<String> rest) {
    Map<String, OptionSpec> options = command.getCommandSpec().optionsMap();
    OptionSpec option = options.get(word);
    if (option == null || option.arity().max() == 0 || rest.isEmpty()) {
      return List.of(word);
    }
    String next = rest.getFirst();
    boolean optional = option.arity().min() == 0;
    if (!next.startsWith("-")) {
      return optional && !next.matches("(?i)true|false")
          ? List.of(word)
          : List.of(word, rest.removeFirst());
    } else if (optional) {
      return List.of(word + "=" + option.fallbackValue());
    } else if (next.equals("--") || options.containsKey(withTwoDashes(next).split("=", 2)[0])) {
      throw new ParameterException(
          command,
          "Expected parameter for option '%1$s' but found '%2$s'; if that is its value, write %1$s=%2$s"
              .formatted(word, next));
    }
    return List.of(word + "=" + rest.removeFirst());
  }

  /**
   * No file is taken for the value of a flag before it, and no SQL for an option.
   *
   * @param flags of {@code run}: they take a value, but only one that says yes or no
   */
  static String[] normalize(Set<String> flags, String... given) {
    List<String> all = new ArrayList<>(List.of(given));
    List<String> arguments = all.subList(0, all.contains("--") ? all.indexOf("--") : all.size());
    int first = behindGeneral(arguments);
    if (first < arguments.size() && arguments.get(first).equals("run")) {
      separateFlags(flags, arguments);
    }
    if (first < arguments.size() && arguments.get(first).equals("sql")) {
      arguments.replaceAll(word -> SQL_COMMENT.matcher(word).matches() ? " " + word : word);
    }
    return all.toArray(String[]::new);
  }

  /** A database file may be called {@code on} or {@code no}. */
  private static boolean isBoolean(String word) {
    return word.matches("(?i)true|false|0|1")
        || ((Booleans.isTrue(word) || Booleans.isFalse(word))
            && !Files.isRegularFile(Path.of(word)));
  }

  private static void separateFlags(Set<String> flags, List<String> arguments) {
    for (int at = 0; at < arguments.size(); at++) {
      boolean value = at + 1 < arguments.size() && isBoolean(arguments.get(at + 1));
      if (flags.contains(arguments.get(at)) && !value) {
        arguments.set(at, arguments.get(at) + "=true");
      } else if (value
          && arguments.get(at).equals("--verbose")
          && !Files.exists(Path.of(arguments.get(at + 1)))) {
        arguments.set(at + 1, Boolean.toString(Booleans.isTrue(arguments.get(at + 1))));
      }
    }
  }

  /** Where the options end that every command knows, and that may come before it. */
  private static int behindGeneral(List<String> arguments) {
    int at = 0;
    while (at < arguments.size() && GENERAL.matcher(arguments.get(at)).matches()) {
      String option = arguments.get(at++);
      boolean value =
          at < arguments.size()
              && (option.equals("--pane")
                  || (option.equals("--verbose") && arguments.get(at).matches("(?i)true|false")));
      at += value ? 1 : 0;
    }
    return at;
  }
}
