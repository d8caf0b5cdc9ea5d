package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TableSchema;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * Prints what it costs the capture to ask for the size of each value before it reads it, per row
 * and in processor time: the same rows are read by key in turns, with and without. Run by hand.
 */
public final class SizeCost {
  private static final int ROWS = 20_000;
  private static final int ROUNDS = 41;

  private SizeCost() {}

  public static void main(String[] args) throws Exception {
    cost("3 columns of 4 to 100 bytes", "a TEXT, b TEXT, c INTEGER", "hex(randomblob(50)),i,i");
    cost("20 numbers", columns(20), "i" + ",i".repeat(19));
    cost("one BLOB of 20,000 bytes", "a BLOB", "randomblob(20000)");
  }

  private static String columns(int count) {
    StringBuilder columns = new StringBuilder("c0");
    for (int i = 1; i < count; i++) {
      columns.append(",c").append(i);
    }
    return columns.toString();
  }

  private static void cost(String name, String columns, String values) throws Exception {
    Path directory = Files.createTempDirectory("cost");
    try (Replica a =
        Replica.open(directory, 1, "CREATE TABLE t(id INTEGER PRIMARY KEY," + columns + ")")) {
      a.run(
          "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<%d) INSERT INTO t SELECT i,%s FROM n"
              .formatted(ROWS, values));
      TableSchema table =
          Objects.requireNonNull(new SchemaReader().read(a.application()).tables().get("t"));
      String checked;
      try (RowReader reader = new RowReader(a.application(), table, LargeValues.IN_MEMORY)) {
        checked = reader.selectAll();
      }
      String value = "(\"t\"\\.\"[a-z0-9]+\")";
      String plain =
          checked
              .replaceAll(
                  "CASE WHEN octet_length\\(" + value + "\\)>\\d+ THEN NULL ELSE \\1 END", "$1")
              .replaceAll(",[(]*ifnull.*FROM", ",0 FROM");
      List<Double> with = new ArrayList<>();
      List<Double> without = new ArrayList<>();
      int width = table.columns().size() + 1;
      for (int round = 0; round < ROUNDS; round++) {
        with.add(read(a, checked, width));
        without.add(read(a, plain, width));
      }
      System.out.printf(
          Locale.ROOT,
          "%s: %.2f us/row, without asking for sizes %.2f us/row%n",
          name,
          median(with),
          median(without));
    }
  }

  private static double read(Replica replica, String select, int width) throws SQLException {
    try (Query query = new Query(replica.application(), select + " WHERE id=?1")) {
      long start = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
      for (int id = 1; id <= ROWS; id++) {
        query.bind(1, id).whileTrue(row -> row.values(0, width).isEmpty() && row.number(width) < 0);
      }
      long spent = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - start;
      return spent / 1000.0 / ROWS;
    }
  }

  private static double median(List<Double> times) {
    Collections.sort(times);
    return times.get(times.size() / 2);
  }
}
