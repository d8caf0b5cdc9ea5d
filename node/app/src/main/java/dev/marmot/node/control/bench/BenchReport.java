package dev.marmot.node.control.bench;

import dev.marmot.node.cluster.start.Version;
import dev.marmot.node.common.text.TextFiles;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.DoubleStream;

/**
 * What one run found. Immutable.
 *
 * @param setting in which it ran: versions, machine, size of the cluster
 */
public record BenchReport(JsonObject setting, List<Measurement> measurements) {
  private static final String MEASUREMENTS = "measurements";

  public BenchReport {
    setting = setting.copy();
    measurements = List.copyOf(measurements);
  }

  static BenchReport of(BenchOptions options, List<Measurement> measurements) {
    return new BenchReport(
        new JsonObject()
            .put("marmot", Version.current())
            .put("java", Runtime.version().toString())
            .put("system", System.getProperty("os.name") + " " + System.getProperty("os.arch"))
            .put("processors", Runtime.getRuntime().availableProcessors())
            .put("at", Instant.now().truncatedTo(ChronoUnit.SECONDS).toString())
            .put("nodes", options.nodes())
            .put("shards", options.shards())
            .put("rowBytes", options.rowBytes())
            .put("rows", options.rows())
            .put("tables", options.tables())
            .put("databaseRows", options.databaseRows()),
        measurements);
  }

  /** The middle one of each figure, and of each bound, in runs that measured the same. */
  public static BenchReport median(List<BenchReport> runs) {
    List<Measurement> middle = new ArrayList<>();
    for (Measurement first : runs.get(0).measurements) {
      List<Measurement> all =
          runs.stream().map(run -> run.measurements.get(middle.size())).toList();
      middle.add(
          new Measurement(
              first.what(),
              middle(all.stream().mapToDouble(Measurement::value)).orElseThrow(),
              first.unit(),
              middle(all.stream().flatMapToDouble(one -> one.bound().stream()))));
    }
    return new BenchReport(runs.get(0).setting.copy().put("runs", runs.size()), middle);
  }

  static OptionalDouble middle(DoubleStream values) {
    double[] sorted = values.sorted().toArray();
    return sorted.length == 0
        ? OptionalDouble.empty()
        : OptionalDouble.of((sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2);
  }

  /** Several, as a list. */
  public static String json(List<BenchReport> reports) {
    JsonArray all = new JsonArray();
    reports.forEach(report -> all.add(report.object()));
    return all.encodePrettily();
  }

  /** As JSON, which {@link #read} understands. */
  public String json() {
    return object().encodePrettily();
  }

  private JsonObject object() {
    JsonArray figures = new JsonArray();
    for (Measurement measurement : measurements) {
      JsonObject figure =
          new JsonObject()
              .put("what", measurement.what())
              .put("value", measurement.value())
              .put("unit", measurement.unit().name());
      measurement.bound().ifPresent(bound -> figure.put("bound", bound));
      figures.add(figure);
    }
    return setting.copy().put(MEASUREMENTS, figures);
  }

  /**
   * Reads the report of an earlier run.
   *
   * @throws IllegalStateException when the file holds something else
   */
  public static BenchReport read(Path file) throws IOException {
    try {
      JsonObject report = new JsonObject(TextFiles.read(file));
      List<Measurement> measurements = new ArrayList<>();
      for (Object element : report.getJsonArray(MEASUREMENTS)) {
        JsonObject figure = (JsonObject) element;
        Double bound = figure.getDouble("bound");
        measurements.add(
            new Measurement(
                figure.getString("what"),
                figure.getDouble("value"),
                Unit.valueOf(figure.getString("unit")),
                bound == null ? OptionalDouble.empty() : OptionalDouble.of(bound)));
      }
      report.remove(MEASUREMENTS);
      return new BenchReport(report, measurements);
    } catch (DecodeException
        | ClassCastException
        | IllegalArgumentException
        | NullPointerException e) {
      throw new IllegalStateException(
          "cannot read "
              + file
              + ": it is not a report of `marmot bench --json`; write a new one with it",
          e);
    }
  }
}
