package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * What a file declares apart from views and their triggers. Immutable.
 *
 * @param header read before the rest
 * @param tables folded names of all tables, replicated or not
 * @param objects root page and text of each table, and of each index and trigger on a table
 */
record TableDefinitions(Header header, Set<String> tables, Set<String> objects) {
  private static final Pattern DIGITS = Pattern.compile("[0-9]+");

  static TableDefinitions read(Connection file) throws SQLException {
    Header header = Header.read(file);
    Set<String> tables = new HashSet<>();
    Set<String> objects = new HashSet<>();
    try (Query query =
        new Query(
            file,
            "SELECT type='table', name, ifnull(rootpage,0) || ' ' || ifnull(sql,name)"
                + " FROM main.sqlite_schema WHERE tbl_name COLLATE NOCASE NOT IN"
                + " (SELECT name FROM main.sqlite_schema WHERE type='view')")) {
      query.forEach(
          row -> {
            if (row.number(0) == 1) {
              tables.add(Sql.fold(row.text(1)));
            }
            objects.add(row.text(2));
          });
    }
    return new TableDefinitions(header, tables, objects);
  }

  /**
   * A hash that ignores digits, so that root pages and numbered scratch tables do not change it.
   */
  int shape() {
    return objects.stream().mapToInt(text -> DIGITS.matcher(text).replaceAll("").hashCode()).sum();
  }

  /** Whether at most views differ. Tools count their migrations in {@code user_version}. */
  boolean hasSameTablesAs(TableDefinitions other) {
    return objects.equals(other.objects) && header.userVersion() == other.header.userVersion();
  }
}
