package dev.marmot.node.control.handler;

import dev.marmot.node.control.api.ProtoJson;
import dev.marmot.sqlite.HeldRow;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.machine.store.Leftovers;
import io.vertx.core.json.Json;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Writes what a cleanup would discard as lines of JSON, each with one field that names its kind,
 * and counts it. Confined to one thread.
 */
public final class LeftoversExport implements Leftovers.Visitor {
  private final Consumer<String> lines;
  private final SortedMap<String, Long> unsent = new TreeMap<>();
  private Charset charset = StandardCharsets.UTF_8;
  private long conflicts;
  private long rejected;
  private long schemaChanges;

  public LeftoversExport(Consumer<String> lines) {
    this.lines = lines;
  }

  @Override
  public void encoding(Charset ofFile) {
    charset = ofFile;
  }

  @Override
  public void conflict(LoggedConflict entry) {
    conflicts++;
    write("conflict", ProtoJson.line(ConflictsHandler.entry(entry, ColumnText.whole(charset))));
  }

  @Override
  public void rejected(HeldRow row) {
    rejected++;
    write(
        "rejected",
        ProtoJson.line(
            HeldRowsHandler.entry(row.held(), row.sinceMillis(), ColumnText.whole(charset))));
  }

  @Override
  public void unsent(RowImage key) {
    unsent.merge(key.table(), 1L, Long::sum);
    String values =
        ColumnText.whole(charset).key(key).stream()
            .map(ProtoJson::line)
            .collect(Collectors.joining(","));
    write("unsent", "{\"table\":%s,\"key\":[%s]}".formatted(Json.encode(key.table()), values));
  }

  @Override
  public void unsentSchema(String change) {
    schemaChanges++;
    write("unsentSchema", Json.encode(change));
  }

  private void write(String kind, String json) {
    lines.accept("{\"%s\":%s}".formatted(kind, json));
  }

  /** What the operator should know; empty if nothing is discarded. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    if (conflicts > 0) {
      warnings.add("cleanup removes the conflict log (entries: %d)".formatted(conflicts));
    }
    if (rejected > 0) {
      warnings.add(
          "cleanup removes rejected rows, which this file's tables lack (rows: %d)"
              .formatted(rejected));
    }
    List<String> changes = new ArrayList<>();
    unsent.forEach((table, count) -> changes.add(table + ": " + count));
    if (schemaChanges > 0) {
      changes.add("schema changes: " + schemaChanges);
    }
    if (!changes.isEmpty()) {
      warnings.add(
          "unsent changes stay in this file and are never replicated after a cleanup (%s)"
              .formatted(String.join(", ", changes)));
    }
    return warnings;
  }
}
