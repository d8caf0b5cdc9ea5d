package dev.marmot.sqlite.mirror.storage;

import dev.marmot.sqlite.file.db.PageCopy;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.schema.Soundness;
import dev.marmot.sqlite.schema.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Gives a mirror's free pages back to the file system, in one transaction, while others read it.
 *
 * <p>A plain VACUUM would renumber the rows of a table that has neither a key nor an index. VACUUM
 * INTO keeps all rowids ({@code xferOptimization} in SQLite's insert.c), so its result is copied
 * back page by page.
 */
final class MirrorCompaction {
  private MirrorCompaction() {}

  static long usedBytes(Connection mirror) throws SQLException {
    return Statements.number(
        mirror,
        "SELECT (page_count-freelist_count)*page_size"
            + " FROM pragma_page_count, pragma_freelist_count, pragma_page_size");
  }

  /**
   * @param scratch an empty file
   */
  static void run(Connection mirror, Path file, Path scratch) throws SQLException {
    try (Query vacuum = new Query(mirror, "VACUUM main INTO ?1")) {
      vacuum.bind(1, scratch.toString()).update();
    }
    try (Connection compact = OrderedCopy.connect(scratch)) {
      check(compact, mirror);
      // The copy raises the schema cookie of its target by one.
      long cookie = Header.read(mirror).cookie() + 1;
      Statements.execute(compact, "UPDATE __marmot_schema SET cookie=" + cookie);
      PageCopy.copy(compact, file);
    }
    var unused = Statements.number(mirror, "PRAGMA main.wal_checkpoint(PASSIVE)");
  }

  /** Throws unless the copy is intact, and has the mirror's rowids. */
  static void check(Connection copy, Connection mirror) throws SQLException {
    List<String> problems = Soundness.check(copy, 1).problems();
    if (!problems.isEmpty()) {
      throw new SQLException("its compact copy is damaged: " + problems.get(0));
    }
    if (!census(copy).equals(census(mirror))) {
      throw new SQLException("its compact copy has other rows or rowids");
    }
  }

  /** A renumbering counts from 1 without gaps, so it changes the first or the last rowid. */
  private static Map<String, String> census(Connection file) throws SQLException {
    Map<String, String> found = new HashMap<>();
    try (Query tables =
        new Query(
            file,
            "SELECT name, wr FROM pragma_table_list WHERE schema='main' AND type IN ('table','shadow')"
                + " AND name NOT GLOB 'sqlite_*'")) {
      tables.forEach(
          table -> {
            String rowids = table.number(1) == 0 ? "min(_rowid_), max(_rowid_)" : "0, 0";
            try (Query rows =
                new Query(
                    file,
                    "SELECT printf('%%d rows, %%d to %%d', count(*), %s) FROM main.%s NOT INDEXED"
                        .formatted(rowids, Sql.quote(table.text(0))))) {
              rows.forEach(row -> found.put(table.text(0), row.text(0)));
            }
          });
    }
    return found;
  }
}
