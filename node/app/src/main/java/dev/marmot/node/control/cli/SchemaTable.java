package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.ColumnValue;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.MissingObject;
import dev.marmot.proto.v1.OrderedSchemaChange;
import dev.marmot.proto.v1.SchemaChangesReply;
import dev.marmot.proto.v1.SchemaStatus;
import java.util.stream.Collectors;

/** What became of a schema, for a person. Pure functions. */
final class SchemaTable {
  private SchemaTable() {}

  static String render(SchemaChangesReply reply) {
    SchemaStatus status = reply.getStatus();

    StringBuilder text = new StringBuilder();
    text.append("schema changes made: ").append(status.getMade());
    text.append(" (replicate-schema ").append(status.getMode()).append(")\n");
    if (status.getChangingMillis() > 0) {
      text.append("the application is changing the schema, for ")
          .append(status.getChangingMillis() / 1_000)
          .append(" s now: nothing replicates here meanwhile\n");
    }
    if (!status.getConverting().isEmpty()) {
      text.append("applying a change from another node while the application keeps writing: ")
          .append(RowText.printable(status.getConverting()))
          .append('\n');
    }
    if (!status.getWaiting().isEmpty()) {
      text.append("\nwaiting for marmot schema apply\n");
      waiting(reply, text);
    }
    if (reply.getPendingCount() > 0) {
      text.append("\nmade here, not confirmed yet\n");
      reply.getPendingList().forEach(change -> line(change, text));
    }
    if (reply.getMissingCount() > 0) {
      text.append("\ncannot be created here\n");
      missing(reply, text);
    }
    if (reply.getChangesCount() > 0) {
      text.append('\n');
      changes(reply, text);
    }
    if (reply.getConflictsCount() > 0) {
      text.append("\noverridden by concurrent schema changes\n");
      reply.getConflictsList().forEach(conflict -> gaveWay(conflict, text));
    }
    return text.toString().stripTrailing();
  }

  private static void line(String change, StringBuilder text) {
    text.append("  ").append(RowText.printable(change)).append('\n');
  }

  /** A snapshot with another schema waits, too, and has no list. */
  private static void waiting(SchemaChangesReply reply, StringBuilder text) {
    if (reply.getWaitingCount() == 0) {
      line(reply.getStatus().getWaiting(), text);
      return;
    }
    TextTable table = new TextTable().row("POSITION", "NODE", "CHANGE");
    for (OrderedSchemaChange change : reply.getWaitingList()) {
      table.row(
          change.getPosition(),
          RowText.node(change.getOrigin()),
          RowText.printable(change.getChange()));
    }
    table.appendTo(text);
  }

  private static void missing(SchemaChangesReply reply, StringBuilder text) {
    TextTable table = new TextTable().row("SINCE", "OBJECT", "WHY");
    for (MissingObject object : reply.getMissingList()) {
      table.row(
          RowText.time(object.getSinceMillis()),
          object.getType() + " " + RowText.printable(object.getName()),
          RowText.printable(object.getReason()));
    }
    table.appendTo(text);
  }

  private static void changes(SchemaChangesReply reply, StringBuilder text) {
    TextTable table = new TextTable().row("POSITION", "TIME", "NODE", "CHANGE");
    for (OrderedSchemaChange change : reply.getChangesList()) {
      table.row(
          change.getPosition(),
          RowText.time(change.getTimeMillis()),
          RowText.node(change.getOrigin()),
          RowText.printable(change.getChange()));
    }
    table.appendTo(text);
  }

  /** The text whole, line by line: somebody may want to run it again. */
  private static void gaveWay(ConflictEntry conflict, StringBuilder text) {
    text.append("  position ").append(conflict.getPosition()).append(", ");
    text.append(RowText.printable(conflict.getKey(0).getValue())).append(": ");
    text.append(RowText.printable(value(conflict, "why"))).append('\n');
    String sql = value(conflict, "sql");
    if (!sql.isEmpty()) {
      text.append(
          sql.lines()
              .map(line -> "    " + RowText.printable(line.replace("\t", "  ")) + "\n")
              .collect(Collectors.joining()));
    }
  }

  private static String value(ConflictEntry conflict, String column) {
    return conflict.getLosingList().stream()
        .filter(value -> value.getColumn().equals(column))
        .map(ColumnValue::getValue)
        .findFirst()
        .orElse("");
  }
}
