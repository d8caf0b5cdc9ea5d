package dev.marmot.node.cluster;

import dev.marmot.node.control.cli.InProcess;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;

/**
 * How a command of {@code marmot} ended. Immutable.
 *
 * @param text what it wrote to both outputs
 */
record Run(int exitCode, String text) {
  /** Runs a command to its end. */
  static Run marmot(List<String> arguments) {
    StringWriter text = new StringWriter();
    int exitCode = InProcess.marmot(new PrintWriter(text, true), arguments);
    return new Run(exitCode, text.toString().strip());
  }

  /** The same of a command that asks a node. */
  static Run marmot(NodeProcess node, String... arguments) {
    List<String> command = new ArrayList<>(List.of(arguments));
    command.add("--pane=127.0.0.1:" + node.panePort());
    return marmot(command);
  }
}
