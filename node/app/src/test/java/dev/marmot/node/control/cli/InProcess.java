package dev.marmot.node.control.cli;

import dev.marmot.node.Node;
import java.io.PrintWriter;
import java.util.List;

/** Commands without a process of their own, whose start costs half a second of processor time. */
public final class InProcess {
  private InProcess() {}

  /**
   * Runs a command to its end, as {@link Main} does.
   *
   * @param out gets what the command writes to both outputs
   * @return the exit code
   */
  public static int marmot(PrintWriter out, List<String> arguments) {
    Environment environment =
        new Environment(out, out, System.getenv(), Node::start, Node::cleanup);
    return Main.run(environment, arguments.toArray(String[]::new));
  }
}
