package dev.marmot.node.config;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The program with which a command line begins. Immutable. */
public record ExecProgram(String name) {
  private static final Pattern FIRST_WORD =
      Pattern.compile("\\s*(?:exec\\s+)?+([\\w./][\\w./+-]*)(?:$|\\s++(?!\\())");

  /** Those of Bash's keywords and builtins that can begin such a line. */
  private static final Pattern SHELL_WORD =
      Pattern.compile(
          "\\.|alias|builtin|case|cd|command|coproc|declare|eval|exec|exit|export|for|function|hash|if|let|mapfile|pushd|read|readarray|readonly|select|set|shopt|source|time|trap|type|typeset|ulimit|umask|unset|until|wait|while");

  /** Empty unless that is certain without running the line. */
  static Optional<ExecProgram> of(String command) {
    Matcher word = FIRST_WORD.matcher(command);
    return word.lookingAt() && !SHELL_WORD.matcher(word.group(1)).matches()
        ? Optional.of(new ExecProgram(word.group(1)))
        : Optional.empty();
  }

  /** Whether this machine lacks it now. */
  public boolean isMissing() {
    String folders = name.contains("/") ? "." : System.getenv("PATH");
    return folders != null
        && Stream.of(folders.split(":", -1))
            .noneMatch(folder -> Files.isExecutable(Path.of(folder).resolve(name)));
  }
}
