package dev.marmot.node.control.cli;

import dev.marmot.node.common.text.Escapes;
import java.util.ArrayList;
import java.util.List;

/** Rows of cells, aligned. Confined to one thread. */
final class TextTable {
  private final List<List<String>> rows = new ArrayList<>();

  TextTable row(Object... cells) {
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      row.add(Escapes.line(String.valueOf(cell)));
    }
    rows.add(row);
    return this;
  }

  /** Numbers to the right, all else to the left, two blanks between columns. */
  void appendTo(StringBuilder text) {
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int column = 0; column < row.size(); column++) {
        String cell = row.get(column);
        String blanks = " ".repeat(width(column) - cell.length());
        line.append(isNumeric(column) ? blanks + cell : cell + blanks).append("  ");
      }
      text.append(line.toString().stripTrailing()).append('\n');
    }
  }

  private int width(int column) {
    return rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0);
  }

  private boolean isNumeric(int column) {
    return rows.size() > 1
        && rows.stream().skip(1).allMatch(row -> row.get(column).matches("[0-9]+(\\.[0-9]+)?|-"));
  }
}
