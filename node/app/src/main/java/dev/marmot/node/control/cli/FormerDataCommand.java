package dev.marmot.node.control.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.PaneClient;
import dev.marmot.proto.v1.AsideItem;
import dev.marmot.proto.v1.AsideItemRequest;
import dev.marmot.proto.v1.AsideReply;
import dev.marmot.proto.v1.AsideRequest;
import dev.marmot.proto.v1.DataChanges;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code marmot aside}. Confined to the main thread. */
@Command(
    description =
        "Lists the data that this node has set aside. That is what it had before a restore or a join, and files that the cluster had not seen.",
    mixinStandardHelpOptions = true)
final class FormerDataCommand extends ReplyCommand {
  private FormerDataCommand(Environment environment) {
    super(environment);
  }

  static CommandLine line(Environment environment) {
    return new CommandLine(new FormerDataCommand(environment))
        .addSubcommand("compare", new Compare(environment))
        .addSubcommand("clear", new Clear(environment));
  }

  @Override
  ExitCode run() {
    AsideReply reply = list(node());
    tell(reply, text(reply.getItemsList()));
    return ExitCode.OK;
  }

  private static AsideReply list(PaneClient node) {
    return node.ask(PaneClient.READS_FILES, stub -> stub.aside(AsideRequest.getDefaultInstance()));
  }

  private static AsideItemRequest item(String name) {
    return AsideItemRequest.newBuilder().setName(name).build();
  }

  private static String text(List<AsideItem> items) {
    TextTable table = new TextTable().row("NAME", "BYTES", "WHAT", "PATH");
    items.forEach(
        item -> table.row(item.getName(), item.getBytes(), item.getWhat(), item.getPath()));
    StringBuilder text = new StringBuilder();
    table.appendTo(text);
    return items.isEmpty() ? "nothing is set aside on this node" : text.toString().stripTrailing();
  }

  /** {@code marmot aside compare}. */
  @Command(
      description = "Compares an item with the cluster's data.",
      mixinStandardHelpOptions = true)
  private static final class Compare extends ReplyCommand {
    @Parameters(paramLabel = "NAME", description = "From marmot aside.")
    private String name = "";

    private Compare(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      DataChanges changes =
          node().ask(PaneClient.READS_FILES, stub -> stub.compareAside(item(name)));
      tell(changes, "Putting it back would\n" + ChangesText.of(changes));
      return ExitCode.OK;
    }
  }

  /** {@code marmot aside clear}. */
  @Command(description = "Deletes items for good.", mixinStandardHelpOptions = true)
  private static final class Clear extends ReplyCommand {
    @Parameters(paramLabel = "NAME", description = "From marmot aside.")
    private List<String> names = new ArrayList<>();

    @Option(names = "--all", description = "All items of this node.")
    private boolean all;

    @Option(names = "--yes", description = "Do not ask.")
    private boolean yes;

    private final Question question;

    private Clear(Environment environment) {
      super(environment);
      this.question = new Question(environment);
    }

    @Override
    ExitCode run() {
      if (all != names.isEmpty()) {
        throw new ControlException(
            Kind.INVALID, "name: give either names from `marmot aside`, or --all");
      }
      AsideReply left = list(node());
      List<String> doomed =
          all ? left.getItemsList().stream().map(AsideItem::getName).toList() : names;
      if (!yes && !doomed.isEmpty()) {
        question.confirm(RowText.printable("Delete " + String.join(", ", doomed) + " for good?"));
      }
      for (String name : doomed) {
        left = node().change(stub -> stub.clearAside(item(name)));
      }
      tell(left, text(left.getItemsList()));
      return ExitCode.OK;
    }
  }
}
