package dev.marmot.node.control.cli;

import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.proto.v1.HeldEntry;
import dev.marmot.proto.v1.HeldReply;
import dev.marmot.proto.v1.HeldRequest;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot held}. Confined to the main thread. */
@Command(
    description =
        "Lists rejected rows, which this node cannot store. The node retries them after"
            + " each schema change, at startup and on `marmot retry`. /readyz warns about them"
            + " but returns 200. Exits with 0 even if there are rejected rows.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class HeldCommand extends PaneCommand {
  private static final int PAGE = 1_000;
  private static final int SHOWN = 100;

  @Option(
      names = "--json",
      description = "Print all rows, one JSON object per line, as in GET /api/v1/held.")
  private boolean json;

  @Option(names = "--table", paramLabel = "NAME", description = "Filter by table.")
  private String onlyTable = "";

  HeldCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    noteUnknownTable(onlyTable);
    if (json) {
      printAll();
    } else {
      out().println(fit(table(page(0, SHOWN))));
    }
    return ExitCode.OK;
  }

  private HeldReply page(long after, int limit) {
    HeldRequest request =
        HeldRequest.newBuilder().setAfter(after).setTable(onlyTable).setLimit(limit).build();
    return node().ask(stub -> stub.held(request));
  }

  private void printAll() {
    List<HeldEntry> page = page(0, PAGE).getRowsList();
    while (!page.isEmpty()) {
      page.forEach(row -> out().println(ProtoJson.line(row)));
      page = page(page.get(page.size() - 1).getId(), PAGE).getRowsList();
    }
  }

  private String table(HeldReply held) {
    StringBuilder text = new StringBuilder();
    if (held.getRowsCount() == 0) {
      text.append("no rejected rows\n");
    } else {
      heldRows(held, text);
    }

    return text.toString().stripTrailing();
  }

  private void heldRows(HeldReply held, StringBuilder text) {
    TextTable table = new TextTable().row("SINCE", "TABLE", "KEY", "FROM", "REASON", "VALUES");
    for (HeldEntry row : held.getRowsList()) {
      table.row(
          RowText.time(row.getSinceMillis()),
          RowText.printable(row.getTable()),
          RowText.of(row.getKeyList()),
          RowText.node(row.getOrigin()),
          RowText.printable(row.getReason()),
          RowText.of(row.getValuesList()));
    }
    table.appendTo(text);
    if (onlyTable.isEmpty() && held.getTotal() > held.getRowsCount()) {
      text.append("and ")
          .append(held.getTotal() - held.getRowsCount())
          .append(" more; --json lists all\n");
    } else if (held.getRowsCount() == SHOWN) {
      text.append("--json lists all\n");
    }
  }
}
