package dev.marmot.node.control.cli;

import com.google.protobuf.MessageOrBuilder;
import dev.marmot.node.control.api.ProtoJson;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Option;

/** A command that prints one answer of a node, in words or in JSON. Confined to the main thread. */
abstract class ReplyCommand extends PaneCommand {
  @Option(names = "--json", description = "Print one JSON object.")
  private boolean json;

  private final PrintWriter err;

  ReplyCommand(Environment environment) {
    super(environment);
    this.err = environment.err();
  }

  final void warn(List<String> warnings) {
    warnings.forEach(warning -> err.println("warning: " + RowText.printable(warning)));
    err.flush();
  }

  final void tell(MessageOrBuilder reply, Object words) {
    out().println(json ? ProtoJson.line(reply) : words);
  }
}
