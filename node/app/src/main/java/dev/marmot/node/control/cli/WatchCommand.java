package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.ChangesRequest;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code marmot watch}. Confined to the main thread. */
@Command(
    description =
        "Prints the cluster's changes as they are committed. The node must run with" + " --feed.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
final class WatchCommand extends PaneCommand {
  /** As `snapshot restore --at` reads it. */
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSX", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private static final Map<String, String> WORDS =
      Map.of("c", "insert", "u", "update", "d", "delete", "r", "row");

  @Option(
      names = "--table",
      paramLabel = "PATTERN",
      description = "Filter by table (GLOB). Repeatable.")
  private List<String> tables = new ArrayList<>();

  @Option(
      names = "--from",
      paramLabel = "PLACE",
      description = "snapshot, oldest, or the position after which to start; default now.")
  private String from = "now";

  @Option(names = "--count", paramLabel = "N", description = "Exit after N transactions.")
  private long count = Long.MAX_VALUE;

  @Option(names = "--json", description = "Print one JSON object per event.")
  private boolean json;

  WatchCommand(Environment environment) {
    super(environment);
  }

  @Override
  ExitCode run() {
    tables.stream().filter(table -> table.matches("[^*?\\[,]+")).forEach(this::noteUnknownTable);
    node()
        .watch(
            ChangesRequest.newBuilder().setFrom(from).setTables(String.join(",", tables)).build(),
            this::print);
    return ExitCode.OK;
  }

  /** Whether more is wanted. */
  private boolean print(List<String> events) {
    for (int i = 0; i < events.size() && count > 0; i++) {
      JsonObject event = new JsonObject(events.get(i));
      if (json || event.containsKey("op")) {
        out().append(json ? events.get(i) : fit(RowText.printable(line(event)))).append('\n');
      }
      count -= "END".equals(event.getString("status")) ? 1 : 0;
    }
    return !out().checkError() && count > 0;
  }

  private static String line(JsonObject event) {
    JsonObject source = event.getJsonObject("source");
    String head =
        TIME.format(Instant.ofEpochMilli(event.getLong("ts_ms")))
            + " "
            + source.getLong("position")
            + (source.getBoolean("snapshot")
                ? " snapshot "
                : " n" + source.getInteger("origin") + " ");
    String word = WORDS.get(event.getString("op"));
    if (word == null) {
      return head
          + "schema "
          + event.getJsonArray("tableChanges").stream()
              .map(JsonObject.class::cast)
              .map(table -> table.getString("type") + " " + table.getString("table"))
              .collect(Collectors.joining(", "));
    }
    return head
        + word
        + " "
        + source.getString("table")
        + " "
        + Objects.requireNonNullElse(event.getJsonObject("after"), event.getJsonObject("key"));
  }
}
