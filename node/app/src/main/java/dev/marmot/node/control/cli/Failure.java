package dev.marmot.node.control.cli;

import dev.marmot.node.common.text.Escapes;
import dev.marmot.node.common.text.PathFaults;
import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.config.ConfigFault;
import dev.marmot.node.config.InvalidConfigException;
import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.InvalidPathException;
import java.util.List;

/**
 * A command that was not done: what the process ends with, and what the operator reads. Immutable.
 */
record Failure(ExitCode code, List<String> lines) {
  Failure {
    lines = lines.stream().map(JoinToken::mask).toList();
  }

  Failure(ExitCode code, String message) {
    this(code, List.of(message));
  }

  String message() {
    return String.join("\n", lines);
  }

  /**
   * What became of a command.
   *
   * @param command as in {@code marmot status}
   */
  static Failure of(String command, Throwable thrown) {
    return new Failure(
        ExitCode.of(thrown),
        thrown instanceof InvalidConfigException config && !config.faults().isEmpty()
            ? config.faults().stream().map(ConfigFault::toString).toList()
            : List.of(message(command, thrown)));
  }

  private static String message(String command, Throwable thrown) {
    if (thrown instanceof InvalidPathException path) {
      return "cannot use the path %s: %s".formatted(path.getInput(), PathFaults.reason(path));
    }
    if (thrown instanceof CharacterCodingException) {
      return "cannot do `%s`: the text that it reads is not valid in its encoding; save it as UTF-8"
          .formatted(command);
    }
    IOException file = thrown instanceof IOException io ? io : null;
    if (thrown instanceof UncheckedIOException unchecked) {
      file = unchecked.getCause();
    }
    String message = String.valueOf(thrown.getMessage());
    if (message.startsWith("cannot ") || (file == null && thrown.getMessage() != null)) {
      return message;
    }
    return "cannot do `%s`: ".formatted(command)
        + (file != null
            ? FileFaults.advice(file)
            : thrown + "; this is an error in Marmot: report it with the output of --verbose");
  }

  /** As text, or on one line as JSON: {@code {"error":{"code":3,"kind":...,"message":...}}}. */
  void print(PrintWriter err, boolean json) {
    if (json) {
      err.println(ProtoJson.failure(code.number(), code.name(), message()));
    } else {
      lines.forEach(text -> err.println("marmot: " + Escapes.line(text)));
    }
  }
}
