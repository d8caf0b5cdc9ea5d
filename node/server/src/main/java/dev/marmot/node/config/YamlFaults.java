package dev.marmot.node.config;

import java.util.Optional;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.ReaderException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;

/**
 * Explains an error of the YAML library: where, why and what to do. The library's own message
 * quotes the line, which may hold a secret. Pure functions.
 */
final class YamlFaults {
  private YamlFaults() {}

  static String describe(YamlEngineException failure, String text) {
    if (failure instanceof ReaderException reader) {
      int at = text.indexOf(reader.getCodePoint());
      return "line %d: has the control character U+%04X; remove it, and save the file as UTF-8"
          .formatted(text.substring(0, at + 1).lines().count(), reader.getCodePoint());
    }
    if (!(failure instanceof MarkedYamlEngineException marked)
        || marked.getProblemMark().isEmpty()) {
      return String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    }
    String context = String.valueOf(marked.getContext());
    Mark problem = marked.getProblemMark().get();
    // What was never closed is noticed later than the line that needs the fix.
    Mark start = marked.getContextMark().orElse(problem);
    boolean unclosed =
        context.matches(".*(quoted scalar|flow sequence|flow mapping|simple key|alias).*");
    Mark mark = unclosed ? start : problem;
    String line = text.lines().skip(mark.getLine()).findFirst().orElse("");
    if (text.contains(":\u00A0")) {
      return "line %d: a no-break space follows the colon; type an ordinary space"
          .formatted(text.substring(0, text.indexOf(":\u00A0") + 1).lines().count());
    }
    String cause = marked.getProblem();
    return "line %d, column %d: %s"
        .formatted(
            mark.getLine() + 1,
            mark.getColumn() + 1,
            advice(context + ": " + cause, line).orElse(cause));
  }

  private static Optional<String> advice(String cause, String line) {
    if (cause.contains("alias")) {
      return Optional.of("* starts an alias in YAML; put the value in quotes, as in \"*_cache\"");
    } else if (cause.contains("TAB") || line.matches(" *\t.*")) {
      return Optional.of("YAML does not allow a tab here; use spaces");
    } else if (cause.contains("duplicate key")) {
      return Optional.of(
          cause.replaceFirst(".*duplicate key", "duplicate key")
              + "; give each option once, and several values as a list");
    } else if (cause.contains("escape")) {
      return Optional.of("a backslash in double quotes starts an escape; use single quotes");
    } else if (cause.contains("quoted scalar")) {
      return Optional.of("the quote is not closed");
    } else if (cause.contains("flow sequence") || cause.contains("flow mapping")) {
      return Optional.of("the bracket is not closed, or a comma or quotes are missing within it");
    } else if (cause.contains("simple key")) {
      return Optional.of("expected `name: value`, with a space after the colon");
    } else if (cause.contains("mapping values are not allowed")) {
      return Optional.of(
          "unexpected colon; start each `name: value` at the beginning of its own line, and put a value that contains \": \" in quotes");
    } else if (cause.contains("another document")) {
      return Optional.of("a second document starts here; remove the ---");
    } else if (cause.contains("cannot start any token") || cause.contains("for the tag")) {
      return Optional.of("a value that starts with @, %, ` or ! needs quotes");
    } else if (cause.contains("block end")
        || cause.contains("<document start>")
        || cause.contains("not allowed here")
        || cause.contains("node content")) {
      return Optional.of(
          "unexpected text; check the indentation, and put a value that starts with a bracket, quote or dash in quotes");
    }
    return Optional.empty();
  }
}
