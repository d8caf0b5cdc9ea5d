package dev.marmot.node.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/** Asks the person at the terminal. Immutable. */
record Question(Environment environment) {
  /** The launcher says whether standard input and error are a terminal. */
  boolean isPossible() {
    return environment.variable("MARMOT_INTERACTIVE").isPresent();
  }

  /** Returns after a yes, and fails otherwise. */
  void confirm(String question) {
    if (!isPossible()) {
      throw new ControlException(
          Kind.INVALID, "nothing was changed: there is no terminal to ask; to go on, give --yes");
    } else if (!ask(question + " [y/N]").matches("(?i)y(es)?")) {
      throw new ControlException(Kind.FAILED, "nothing was changed");
    }
  }

  /** Empty at the end of the input. */
  String ask(String question) {
    environment.out().flush();
    environment.err().append(question).append(' ').flush();
    try {
      return Objects.requireNonNullElse(
              new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                  .readLine(),
              "")
          .strip();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
