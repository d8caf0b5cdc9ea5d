package dev.marmot.node.control.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;

/** Asks the person at the terminal. Immutable. */
record Question(Environment environment) {
  private static final long POLL_MILLIS = 50;

  /** The launcher says whether standard input and error are a terminal. */
  boolean isPossible() {
    return environment.variable("MARMOT_INTERACTIVE").isPresent();
  }

  /** Returns after a yes, and fails otherwise. */
  void confirm(String question) {
    if (!isPossible()) {
      throw new ControlException(
          Kind.INVALID, "nothing was changed: there is no terminal to ask; to go on, give --yes");
    }
    requireYes(ask(question + " [y/N]"));
  }

  /** Returns after a yes, or when no answer comes in time: a script may have a terminal too. */
  void confirmUnlessSilent(String question, Duration patience)
      throws IOException, InterruptedException {
    environment.out().flush();
    environment
        .err()
        .printf("%s Without an answer, it goes on in %d s. [y/N] ", question, patience.toSeconds())
        .flush();
    long end = System.nanoTime() + patience.toNanos();
    while (System.in.available() == 0) {
      if (System.nanoTime() - end > 0) {
        environment.err().println();
        return;
      }
      // A read cannot be cancelled, and would take the application's input.
      Thread.sleep(POLL_MILLIS);
    }
    requireYes(readLine());
  }

  private static void requireYes(String answer) {
    if (!answer.matches("(?i)y(es)?")) {
      throw new ControlException(Kind.FAILED, "nothing was changed");
    }
  }

  /** Empty at the end of the input. */
  String ask(String question) {
    environment.out().flush();
    environment.err().append(question).append(' ').flush();
    return readLine();
  }

  private static String readLine() {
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
