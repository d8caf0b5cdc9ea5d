package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.DoctorPlan;
import dev.marmot.proto.v1.DoctorReport;
import dev.marmot.sqlite.migration.apply.PlannedChange;
import dev.marmot.sqlite.migration.apply.PlannedChange.Way;
import java.nio.file.Path;
import java.util.List;

/** What a migration does on other nodes, for a person and for scripts. Pure functions. */
final class PlanTable {
  private PlanTable() {}

  static String render(List<PlannedChange> plan) {
    if (plan.isEmpty()) {
      return "the script changes no table that replicates";
    }
    TextTable table = new TextTable().row("TABLE", "ROWS", "ON OTHER NODES", "ABOUT");
    for (PlannedChange change : plan) {
      table.row(
          RowText.printable(change.table()), change.rows(), words(change.way()), time(change));
    }
    StringBuilder text = new StringBuilder();
    table.appendTo(text);
    return text.toString().stripTrailing();
  }

  private static String time(PlannedChange change) {
    if (change.way() == Way.WRITTEN) {
      return "depends on the rows";
    }
    return change.time().toSeconds() == 0 ? "at once" : change.time().toSeconds() + " s";
  }

  private static String words(Way way) {
    return switch (way) {
      case CREATED -> "it is created";
      case DROPPED -> "it is dropped with its rows";
      case AT_ONCE -> "no row is written";
      case IN_STEPS -> "rows are copied, applications can keep writing";
      case LOCKED -> "rows are copied, APPLICATIONS CANNOT WRITE";
      case WRITTEN -> "up to all rows are written, APPLICATIONS CANNOT WRITE";
    };
  }

  static DoctorReport message(Path file, List<PlannedChange> plan) {
    DoctorReport.Builder message =
        DoctorReport.newBuilder().setFile(file.toString()).setReplicates(true);
    for (PlannedChange change : plan) {
      message.addPlan(
          DoctorPlan.newBuilder()
              .setTable(change.table())
              .setWay(change.way().name())
              .setRows(change.rows())
              .setMillis(change.time().toMillis()));
    }
    return message.build();
  }
}
