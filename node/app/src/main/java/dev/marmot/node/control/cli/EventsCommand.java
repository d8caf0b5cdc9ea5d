package dev.marmot.node.control.cli;

import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.proto.v1.Event;
import dev.marmot.proto.v1.EventsRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot events}. Confined to the main thread. */
@Command(
    description = "Shows the last 1000 lines of a node's log.",
    mixinStandardHelpOptions = true)
final class EventsCommand extends PaneCommand {
  private static final int PAGE = 1_000;
  private static final long FOLLOW_MILLIS = 500;

  @Option(names = "--json", description = "Print one JSON object per line.")
  private boolean json;

  @Option(names = "--follow", description = "Keep printing new lines.")
  private boolean follow;

  EventsCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() throws InterruptedException {
    long last = 0;
    while (true) {
      EventsRequest request = EventsRequest.newBuilder().setAfter(last).setLimit(PAGE).build();
      List<Event> page = node().ask(stub -> stub.events(request)).getEventsList();
      for (Event event : page) {
        out().println(json ? ProtoJson.line(event) : text(event));
        last = event.getId();
      }
      if (!follow || out().checkError()) {
        return ExitCode.OK;
      }
      TimeUnit.MILLISECONDS.sleep(FOLLOW_MILLIS);
    }
  }

  private static String text(Event event) {
    return "%s %-5s %s%s"
        .formatted(
            RowText.time(event.getTimeMillis()),
            event.getLevel(),
            event.getWhat(),
            event.getDetails().isEmpty() ? "" : " (" + event.getDetails() + ")");
  }
}
