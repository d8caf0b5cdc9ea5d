package dev.marmot.node.control.cli;

import dev.marmot.proto.v1.DataChanges;
import dev.marmot.proto.v1.DifferingRows;
import java.util.ArrayList;
import java.util.List;

/** {@link DataChanges} for a person. Pure functions. */
final class ChangesText {
  private ChangesText() {}

  private static String kinds(DifferingRows table) {
    return table.getReturning() + table.getChanging() + table.getVanishing() == 0
        ? ""
        : ": %,d return, %,d change, %,d vanish"
            .formatted(table.getReturning(), table.getChanging(), table.getVanishing());
  }

  static String of(DataChanges changes) {
    List<String> lines = new ArrayList<>(changes.getSchemaChangesList());
    changes
        .getTablesList()
        .forEach(
            table ->
                lines.add(
                    "change %s of table %s%s"
                        .formatted(
                            DirectoryVerdict.count(table.getRows(), "row"),
                            table.getTable(),
                            kinds(table))));
    changes
        .getPathsList()
        .forEach(path -> lines.add("%-6s %s".formatted(path.getKind(), path.getPath())));
    if (changes.getAddedPaths() + changes.getChangedPaths() + changes.getRemovedPaths()
        > changes.getPathsCount()) {
      lines.add(
          "... in all: add %,d paths, change %,d, remove %,d"
              .formatted(
                  changes.getAddedPaths(), changes.getChangedPaths(), changes.getRemovedPaths()));
    }
    return lines.isEmpty() ? "  change nothing" : "  " + String.join("\n  ", lines);
  }
}
