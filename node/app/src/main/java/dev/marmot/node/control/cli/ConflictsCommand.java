package dev.marmot.node.control.cli;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.proto.v1.ColumnValue;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.ConflictsReply;
import dev.marmot.proto.v1.ConflictsRequest;
import dev.marmot.proto.v1.DismissConflictsReply;
import dev.marmot.proto.v1.DismissConflictsRequest;
import dev.marmot.proto.v1.RestoreConflictReply;
import dev.marmot.proto.v1.RestoreConflictRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** {@code marmot conflicts}. Confined to the main thread. */
@Command(
    description =
        "Lists row versions that lost to a concurrent write. Within seconds, all nodes"
            + " have the same entries, except for ids, timestamps and order. The output"
            + " contains application data. Exits with 0 even if the list is empty.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class ConflictsCommand extends PaneCommand {
  private static final int PAGE = 1_000;
  private static final int MAX_HINTS = 5;
  private static final long FOLLOW_MILLIS = 500;

  @Option(
      names = "--json",
      description = "Print one JSON object per line, as in GET /api/v1/conflicts.")
  private boolean json;

  @Option(
      names = "--follow",
      description = "Keep printing new conflicts. Exits with 3 if the node becomes unreachable.")
  private boolean follow;

  @Option(
      names = "--limit",
      paramLabel = "N",
      defaultValue = "100",
      description = "Show the newest N entries, or all with 0; default ${DEFAULT-VALUE}.")
  private long limit;

  @Option(names = "--table", paramLabel = "NAME", description = "Filter by table.")
  private String onlyTable = "";

  @Option(
      names = "--reason",
      paramLabel = "REASON",
      description = "Filter by reason, such as OVERWRITTEN.")
  private String reason = "";

  @Option(
      names = "--origin",
      paramLabel = "N",
      description = "Filter by the node whose write lost.")
  private int origin;

  @Option(
      names = "--archived",
      description =
          "List the conflict archive: older lost rows beyond --max-conflicts. The archive"
              + " has separate ids.")
  private boolean archived;

  private ConflictsCommand(Environment environment) {
    super(environment);
  }

  static CommandLine line(Environment environment) {
    return new CommandLine(new ConflictsCommand(environment))
        .addSubcommand("restore", new RestoreConflict(environment))
        .addSubcommand("dismiss", new DismissConflicts(environment));
  }

  @Override
  ExitCode run() throws InterruptedException {
    if (limit < 0) {
      throw new ControlException(Kind.INVALID, "limit: must not be negative (got " + limit + ")");
    }
    ConflictsReply first = page(0, 1, false);
    if (!archived && first.getArchived() > 0) {
      note(first.getArchived() + " older lost rows are archived; list them with --archived");
    }
    if (first.getConflictsCount() == 0) {
      noteUnknownTable(onlyTable);
    }
    long last = limit == 0 ? 0 : beforeNewest(first);
    boolean header = !json;
    while (true) {
      List<ConflictEntry> page = page(last, PAGE, true).getConflictsList();
      if (!page.isEmpty()) {
        print(page, header);
        header = false;
        last = page.get(page.size() - 1).getId();
      } else if (!follow) {
        return ExitCode.OK;
      } else {
        TimeUnit.MILLISECONDS.sleep(FOLLOW_MILLIS);
      }
      if (out().checkError()) {
        return ExitCode.OK; // whoever read has enough
      }
    }
  }

  /** The id after which the newest entries begin; with a filter or gaps they are counted. */
  private long beforeNewest(ConflictsReply first) {
    boolean gapless =
        first.getConflictsCount() == 0
            || first.getNewestId() - first.getConflicts(0).getId() < first.getTotal();
    if (gapless && onlyTable.isEmpty() && reason.isEmpty() && origin == 0) {
      return Math.max(0, first.getNewestId() - limit);
    }
    List<Long> ids = new ArrayList<>(List.of(0L));
    List<ConflictEntry> page;
    do {
      page = page(ids.get(ids.size() - 1), PAGE, false).getConflictsList();
      page.forEach(entry -> ids.add(entry.getId()));
    } while (!page.isEmpty());
    return ids.get((int) Math.max(0, ids.size() - 1 - limit));
  }

  private ConflictsReply page(long after, int limit, boolean dependents) {
    ConflictsRequest request =
        ConflictsRequest.newBuilder()
            .setAfter(after)
            .setTable(onlyTable)
            .setReason(reason)
            .setOrigin(origin)
            .setArchived(archived)
            .setLimit(limit)
            .setDependents(dependents)
            .build();
    return node().ask(stub -> stub.conflicts(request));
  }

  private void print(List<ConflictEntry> page, boolean header) {
    if (json) {
      page.forEach(entry -> out().println(ProtoJson.line(entry)));
      return;
    }
    TextTable table = new TextTable();
    if (header) {
      table.row("ID", "TIME", "TABLE", "KEY", "REASON", "LOST", "WON", "POSITION", "LOST VALUES");
    }
    for (ConflictEntry entry : page) {
      table.row(
          entry.getId(),
          RowText.time(entry.getTimeMillis()),
          RowText.printable(entry.getTable()),
          RowText.of(entry.getKeyList())
              + (entry.getNewKeyCount() == 0 ? "" : " now " + RowText.of(entry.getNewKeyList())),
          entry.getReason() + (entry.getByRestore() ? " by a restore" : ""),
          RowText.node(entry.getLosingOrigin()),
          RowText.node(entry.getWinningOrigin()),
          entry.getPosition(),
          entry.getTombstone() ? "(a delete)" : RowText.of(lost(entry)));
    }
    StringBuilder text = new StringBuilder();
    table.appendTo(text);
    out().print(fit(text));
    out().flush();
    page.stream()
        .filter(entry -> entry.getDependents() > 0)
        .limit(MAX_HINTS)
        .forEach(
            entry ->
                note(
                    "entry %1$d took %2$d dependent rows with it; `marmot conflicts restore %1$d` restores them with --under-winner or --set COLUMN=VALUE"
                        .formatted(entry.getId(), entry.getDependents())));
  }

  private static List<ColumnValue> lost(ConflictEntry entry) {
    List<String> columns = entry.getLostColumnsList();
    return entry.getLosingList().stream()
        .filter(value -> columns.isEmpty() || columns.contains(value.getColumn()))
        .toList();
  }

  /** {@code marmot conflicts restore}. */
  @Command(
      description =
          "Writes a lost row version back, as a new write. Logs what it replaces as new conflicts.",
      mixinStandardHelpOptions = true)
  private static final class RestoreConflict extends ReplyCommand {
    @ParentCommand private @Nullable ConflictsCommand parent;

    @Parameters(paramLabel = "ID", description = "The id that this node lists.")
    private long id;

    @Option(names = "--archived", description = "The id is one of the archive.")
    private boolean archived;

    @Option(names = "--force", description = "Proceed even if rows get another parent.")
    private boolean force;

    @Option(
        names = "--under-winner",
        description =
            "For a DISPLACED or INSERTED_TWICE row: restore the rows that went with it, under the row that has its key or UNIQUE value.")
    private boolean underWinner;

    @Option(
        names = "--set",
        paramLabel = "COLUMN=VALUE",
        description =
            "For a DISPLACED, INSERTED_TWICE or DROPPED row: restore it with this value or NULL, and the rows that went with it. Repeatable.")
    private List<String> set = List.of();

    private RestoreConflict(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      RestoreConflictRequest request =
          RestoreConflictRequest.newBuilder()
              .setId(id)
              .setArchived(archived || (parent != null && parent.archived))
              .setSafe(!force)
              .setUnderWinner(underWinner)
              .setSet(set.stream().map(line -> line + "\n").collect(Collectors.joining()))
              .build();
      RestoreConflictReply reply = node().change(stub -> stub.restoreConflict(request));
      tell(reply, "restored " + describe(reply) + logged(reply.getLoggedList()));
      return ExitCode.OK;
    }

    /** The ids of one restore have no gaps. */
    private static String logged(List<Long> ids) {
      if (ids.isEmpty()) {
        return "";
      }
      return ids.size() == 1
          ? "; the replaced version is now conflict " + ids.get(0)
          : "; the %d replaced rows are now conflicts %d to %d"
              .formatted(ids.size(), ids.get(0), ids.get(ids.size() - 1));
    }

    private String describe(RestoreConflictReply reply) {
      String row = RowText.printable(reply.getTable()) + " " + RowText.of(reply.getKeyList());
      if (!underWinner && set.isEmpty()) {
        return row
            + (reply.getReplacedCount() == 0
                ? ""
                : "; it replaces " + RowText.of(reply.getReplacedList()));
      }
      String dependents = reply.getDependents() + " dependent rows";
      return (underWinner ? dependents + " under " + row : row + " and " + dependents)
          + (reply.getDependentsLeft() == 0
              ? ""
              : "; "
                  + reply.getDependentsLeft()
                  + " more lack another parent, and stay in the conflict log");
    }
  }

  /** {@code marmot conflicts dismiss}. */
  @Command(
      description =
          "Accepts the loss of the rows that Marmot has removed so far. Their warning ends on all nodes within seconds, and the conflict log keeps them.",
      mixinStandardHelpOptions = true)
  private static final class DismissConflicts extends ReplyCommand {
    @ParentCommand private @Nullable ConflictsCommand parent;

    @Option(names = "--table", paramLabel = "NAME", description = "Only the rows of this table.")
    private String table = "";

    private DismissConflicts(Environment environment) {
      super(environment);
    }

    @Override
    ExitCode run() {
      if (parent != null && (!parent.reason.isEmpty() || parent.origin != 0 || parent.archived)) {
        throw new ControlException(
            Kind.INVALID,
            "cannot dismiss by --reason, --origin or --archived; give --table, or no filter");
      }
      DismissConflictsRequest request =
          DismissConflictsRequest.newBuilder()
              .setTable(table.isEmpty() && parent != null ? parent.onlyTable : table)
              .build();
      DismissConflictsReply reply = node().change(stub -> stub.dismissConflicts(request));
      tell(
          reply,
          "dismissed %d removed %s"
              .formatted(reply.getDismissed(), reply.getDismissed() == 1 ? "row" : "rows"));
      return ExitCode.OK;
    }
  }
}
