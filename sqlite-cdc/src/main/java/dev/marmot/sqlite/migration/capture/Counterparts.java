package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.migration.capture.Layout.Table;
import dev.marmot.sqlite.migration.capture.Quiet.Extent;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Which tables of a file are those that were known: not the name tells, but the number in the names
 * of Marmot's triggers, which follow a renamed table and die with a dropped one. Pure.
 */
final class Counterparts {
  private static final String MARK = "(new|old|tmp|temp|backup|bak|copy)";

  /** Names that Django, Alembic, drizzle, Prisma, Knex, Sequelize and TypeORM give. */
  private static final Pattern TEMPORARY =
      Pattern.compile(
          "^_*" + MARK + "_|_" + MARK + "_*[0-9]*$|^(_alembic_tmp|_knex_temp|temporary)_");

  private Counterparts() {}

  /**
   * Finds the known table for each present one; new ones have none. One without a known number, but
   * with the name of a table whose number is gone, is that table, rebuilt.
   *
   * @param numbers by id of the known tables
   * @return by folded name
   */
  static Map<String, MigratedTable> of(FileSchema known, Map<Long, Long> numbers, Layout now) {
    Map<Long, MigratedTable> byNumber = new HashMap<>();
    numbers.forEach((id, number) -> byNumber.put(number, known.tables().get(id)));
    Set<Long> present =
        now.tables().values().stream().map(t -> t.schema().id()).collect(Collectors.toSet());
    Map<String, MigratedTable> found = new HashMap<>();
    for (Map.Entry<String, Table> entry : now.tables().entrySet()) {
      MigratedTable same = byNumber.get(entry.getValue().schema().id());
      if (same != null) {
        found.put(entry.getKey(), same);
      } else {
        known
            .table(entry.getKey())
            .filter(table -> !present.contains(numbers.get(table.id())))
            .ifPresent(table -> found.put(entry.getKey(), table));
      }
    }
    return found;
  }

  /**
   * A rebuild is unfinished if a table is missing or a new one has a temporary name. It may be if a
   * new table is similar to a known one. Only decides how long to wait.
   *
   * @param now folded names of the file's tables
   * @param former folded names of tables that are not new, although they may not replicate
   */
  static Extent extent(FileSchema known, Set<String> now, Set<String> former, Connection file)
      throws SQLException {
    if (known.tables().values().stream().anyMatch(t -> !now.contains(Sql.fold(t.name())))) {
      return Extent.UNFINISHED_REBUILD;
    }
    boolean similar = false;
    for (String name : now) {
      boolean added =
          !former.contains(name)
              && !name.startsWith("__marmot_")
              && !name.startsWith("sqlite_")
              && known.table(name).isEmpty();
      if (added && TEMPORARY.matcher(name).find()) {
        return Extent.UNFINISHED_REBUILD;
      }
      similar = similar || (added && isCopy(known, columns(file, name)));
    }
    return similar ? Extent.SIMILAR_TABLES : Extent.TABLES;
  }

  /** Whether more than two thirds of the columns are the same, in both directions. */
  private static boolean isCopy(FileSchema known, Set<String> columns) {
    for (MigratedTable table : known.tables().values()) {
      long same =
          table.columns().stream().filter(c -> columns.contains(Sql.fold(c.name()))).count();
      if (3 * same > 2L * Math.max(columns.size(), table.columns().size())) {
        return true;
      }
    }
    return false;
  }

  /** None for a virtual table, whose module may be missing here. */
  private static Set<String> columns(Connection file, String table) throws SQLException {
    Set<String> names = new HashSet<>();
    try (Query query =
        new Query(
            file,
            "SELECT name FROM pragma_table_info((SELECT name FROM main.sqlite_schema"
                + " WHERE type='table' AND rootpage>0 AND name=?1 COLLATE NOCASE),'main')")) {
      query.bind(1, table).forEach(row -> names.add(Sql.fold(row.text(0))));
    }
    return names;
  }
}
