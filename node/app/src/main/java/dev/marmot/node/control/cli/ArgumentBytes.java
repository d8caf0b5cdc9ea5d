package dev.marmot.node.control.cli;

import dev.marmot.node.common.text.PathFaults;
import dev.marmot.node.config.NodeOptions;
import dev.marmot.node.config.Settings;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Java decodes arguments and variables by the locale, and silently replaces each byte that does not
 * fit with U+FFFD. This recovers those bytes, or refuses the argument. Stateless.
 */
final class ArgumentBytes {
  private static final String LOST = "\uFFFD";
  private static final Charset LOCALE =
      Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));

  private ArgumentBytes() {}

  /** Refuses non-ASCII input when there is no locale: a pattern, for one, would match nothing. */
  static void requireLocale(ParseResult parsed, Map<String, String> variables) {
    List<CommandLine> commands = parsed.asCommandLineList();
    CommandLine command = commands.get(commands.size() - 1);
    if (!LOCALE.equals(StandardCharsets.US_ASCII) || command.getCommand() instanceof SqlCommand) {
      return;
    }
    Stream<String> options =
        NodeOptions.names().stream()
            .map(name -> variables.getOrDefault(Settings.variable(name), ""));
    if (Stream.concat(parsed.originalArgs().stream(), options)
        .anyMatch(text -> text.contains(LOST))) {
      throw new ParameterException(
          command, "cannot read non-ASCII options without a locale; " + PathFaults.LOCALE_ADVICE);
    }
  }

  /** For an argument of another program, to which Java cannot pass such bytes. */
  static void requireText(String argument) {
    if (argument.contains(LOST)) {
      throw new ControlException(
          Kind.INVALID,
          "cannot pass an argument on: it has bytes that are not %s; put the command into a script"
              .formatted(LOCALE));
    }
  }

  /** The argument as UTF-8, or as it was given if the locale could not decode it. */
  static byte[] of(String argument) throws IOException {
    if (!argument.contains(LOST)) {
      return argument.getBytes(StandardCharsets.UTF_8);
    }
    Path given = Path.of("/proc/self/cmdline");
    String all = Files.exists(given) ? Files.readString(given, StandardCharsets.ISO_8859_1) : "";
    List<byte[]> matches =
        Stream.of(all.split("\0", -1))
            .distinct()
            .map(word -> word.getBytes(StandardCharsets.ISO_8859_1))
            .filter(bytes -> new String(bytes, LOCALE).strip().equals(argument.strip()))
            .toList();
    if (matches.size() != 1) {
      throw new ControlException(
          Kind.INVALID,
          "cannot read an argument exactly: it has bytes that are not %s; pass the SQL on standard input"
              .formatted(LOCALE));
    }
    return matches.get(0);
  }
}
