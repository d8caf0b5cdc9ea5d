package dev.marmot.sqlite.migration.capture;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.schema.SchemaText;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a file declares apart from views and their triggers. Immutable.
 *
 * @param header read before the rest
 * @param tables folded names of all tables, replicated or not
 * @param objects the text of each table and of each index and trigger on a table, and their root
 *     pages
 */
record TableDefinitions(Header header, Set<String> tables, Set<String> objects) {
  private static final CharMatcher DIGITS = CharMatcher.inRange('0', '9');

  static TableDefinitions read(Connection file) throws SQLException {
    Header header = Header.read(file);
    Set<String> tables = new HashSet<>();
    Set<String> objects = new HashSet<>();
    List<SchemaText.Row> rows = SchemaText.of(file).rows();
    Set<String> views =
        rows.stream()
            .filter(it -> it.kind() == SchemaText.Kind.VIEW)
            .map(it -> Sql.fold(it.name()))
            .collect(Collectors.toSet());
    for (SchemaText.Row row : rows) {
      if (row.type().equals("table")) {
        tables.add(Sql.fold(row.name()));
      }
      if (!row.sql().isEmpty() && !views.contains(Sql.fold(row.table()))) {
        objects.add(row.sql());
      }
    }
    Statements.text(
            file,
            "SELECT group_concat(rootpage||' '||name,char(0)) FROM main.sqlite_schema WHERE rootpage>0")
        .ifPresent(pages -> Splitter.on('\0').split(pages).forEach(objects::add));
    return new TableDefinitions(header, tables, objects);
  }

  /**
   * A hash that ignores digits, so that root pages and numbered scratch tables do not change it.
   */
  int shape() {
    return objects.stream().mapToInt(text -> DIGITS.removeFrom(text).hashCode()).sum();
  }

  /** Whether at most views differ. Tools count their migrations in {@code user_version}. */
  boolean hasSameTablesAs(TableDefinitions other) {
    return objects.equals(other.objects) && header.userVersion() == other.header.userVersion();
  }
}
