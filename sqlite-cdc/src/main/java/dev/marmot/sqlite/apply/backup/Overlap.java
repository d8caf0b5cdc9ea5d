package dev.marmot.sqlite.apply.backup;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * How much of some earlier data a later copy holds. Immutable.
 *
 * @param tables the earlier ones that have rows
 * @param keptTables those of which the later copy has most rows unchanged
 * @param laterRows in the later copy of these tables
 */
public record Overlap(long tables, long keptTables, long rows, long laterRows) {
  public static final Overlap NONE = new Overlap(0, 0, 0, 0);

  /** Of one table, or of anything else that can be counted. */
  public static Overlap ofTable(long rows, long unchanged, long laterRows) {
    return rows == 0 ? NONE : new Overlap(1, 2 * unchanged > rows ? 1 : 0, rows, laterRows);
  }

  /**
   * Of two databases that are not in use. The later one may be missing. A full-text table counts by
   * its content, since equal texts can have different indexes.
   */
  public static Overlap of(Path earlier, Path later) {
    DatabaseFile file = new DatabaseFile(earlier, Duration.ZERO);
    try (Connection connection = file.connect()) {
      try (PreparedStatement attach = connection.prepareStatement("ATTACH ? AS later")) {
        attach.setString(1, Files.isRegularFile(later) ? later.toString() : ":memory:");
        attach.execute();
      }
      Overlap sum = NONE;
      for (String table :
          names(
              connection,
              "SELECT name FROM pragma_table_list WHERE schema=? AND (type='table' OR type='shadow' AND name GLOB '*_content')",
              "main")) {
        if (!Sql.isOwn(table) && !table.startsWith("sqlite_")) {
          sum = sum.plus(compare(connection, table));
        }
      }
      return sum;
    } catch (SQLException e) {
      throw file.explained("compare", e);
    }
  }

  /** By the columns that both have, since a migration may have run in between. */
  private static Overlap compare(Connection connection, String table) throws SQLException {
    String columns =
        names(
                connection,
                "SELECT name FROM pragma_table_info(?1,'main') INTERSECT SELECT name FROM pragma_table_info(?1,'later')",
                table)
            .stream()
            .map(column -> Sql.quote(column) + " COLLATE BINARY")
            .collect(Collectors.joining(","));
    String name = Sql.quote(table);
    long rows = Statements.number(connection, "SELECT count(*) FROM main." + name);
    if (columns.isEmpty()) {
      return ofTable(rows, 0, 0);
    }
    long changed =
        Statements.number(
            connection,
            "SELECT count(*) FROM (SELECT %1$s FROM main.%2$s EXCEPT SELECT %1$s FROM later.%2$s)"
                .formatted(columns, name));
    return ofTable(
        rows, rows - changed, Statements.number(connection, "SELECT count(*) FROM later." + name));
  }

  private static List<String> names(Connection connection, String sql, String argument)
      throws SQLException {
    List<String> names = new ArrayList<>();
    try (PreparedStatement query = connection.prepareStatement(sql)) {
      query.setString(1, argument);
      try (ResultSet rows = query.executeQuery()) {
        while (rows.next()) {
          names.add(rows.getString(1));
        }
      }
    }
    return names;
  }

  public Overlap plus(Overlap other) {
    return new Overlap(
        tables + other.tables,
        keptTables + other.keptTables,
        rows + other.rows,
        laterRows + other.laterRows);
  }

  /**
   * Whether the later copy was made from the earlier data. A fresh installation has the same seed
   * rows in a few tables, and a restore to before a mistake differs in a few.
   */
  public boolean showsDescent() {
    return tables == 0 || (2 * keptTables > tables && 2 * laterRows > rows);
  }
}
