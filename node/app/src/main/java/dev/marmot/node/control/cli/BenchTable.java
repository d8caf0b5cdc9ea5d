package dev.marmot.node.control.cli;

import dev.marmot.node.control.bench.BenchReport;
import dev.marmot.node.control.bench.Measurement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;

/** The figures of one run, or of two beside each other, for people. Pure. */
final class BenchTable {
  private BenchTable() {}

  /**
   * The table.
   *
   * @param reports one, or an earlier one and a newer one
   */
  static String render(List<BenchReport> reports) {
    TextTable table = new TextTable();
    BenchReport newest = reports.get(reports.size() - 1);
    if (reports.size() == 1) {
      table.row("", "measured", "unit", "without Marmot", "times");
      newest.measurements().forEach(figure -> row(table, figure));
    } else {
      table.row("", "before", "now", "unit", "times");
      newest.measurements().forEach(figure -> row(table, reports.get(0), figure));
    }
    StringBuilder text = new StringBuilder();
    table.appendTo(text);
    return text.toString().stripTrailing();
  }

  /** One column for each value of an option. */
  static String sweep(String option, List<String> values, List<BenchReport> reports) {
    TextTable table = new TextTable();
    List<Object> header = new ArrayList<>(List.of(option));
    header.addAll(values);
    table.row(header.toArray());
    for (Measurement figure : reports.get(0).measurements()) {
      List<Object> row = new ArrayList<>(List.of(figure.what() + ", " + figure.unit()));
      for (BenchReport report : reports) {
        row.add(
            report.measurements().stream()
                .filter(other -> other.what().equals(figure.what()))
                .map(other -> number(OptionalDouble.of(other.value())))
                .findFirst()
                .orElse("-"));
      }
      table.row(row.toArray());
    }
    StringBuilder text = new StringBuilder();
    table.appendTo(text);
    return text.toString().stripTrailing();
  }

  private static void row(TextTable table, Measurement figure) {
    table.row(
        figure.what(),
        number(OptionalDouble.of(figure.value())),
        figure.unit(),
        number(figure.bound()),
        times(figure.bound(), figure.value()));
  }

  private static void row(TextTable table, BenchReport earlier, Measurement figure) {
    Optional<Measurement> same =
        earlier.measurements().stream()
            .filter(other -> other.what().equals(figure.what()) && other.unit() == figure.unit())
            .findFirst();
    OptionalDouble before =
        same.map(other -> OptionalDouble.of(other.value())).orElse(OptionalDouble.empty());
    table.row(
        figure.what(),
        number(before),
        number(OptionalDouble.of(figure.value())),
        figure.unit(),
        times(before, figure.value()));
  }

  private static String times(OptionalDouble base, double value) {
    return base.isPresent() && base.getAsDouble() > 0
        ? String.format(Locale.ROOT, "%.2f", value / base.getAsDouble())
        : "-";
  }

  private static String number(OptionalDouble value) {
    if (value.isEmpty()) {
      return "-";
    }
    return String.format(
        Locale.ROOT, value.getAsDouble() < 1000 ? "%.1f" : "%.0f", value.getAsDouble());
  }
}
