package dev.marmot.sqlite.feed;

import dev.marmot.sqlite.db.PageCopy;
import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.ddl.state.Header;
import dev.marmot.sqlite.schema.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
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
      if (!rowids(compact).equals(rowids(mirror))) {
        throw new SQLException("its compact copy has other rowids");
      }
      // The copy raises the schema cookie of its target by one.
      long cookie = Header.read(mirror).cookie() + 1;
      Statements.execute(compact, "UPDATE __marmot_schema SET cookie=" + cookie);
      PageCopy.copy(compact, file);
    }
    var unused = Statements.number(mirror, "PRAGMA main.wal_checkpoint(PASSIVE)");
  }

  /** A renumbering closes gaps, so it lowers the largest rowid of its table. */
  private static Map<String, Long> rowids(Connection file) throws SQLException {
    Map<String, Long> largest = new HashMap<>();
    try (Query tables =
        new Query(
            file,
            "SELECT name FROM pragma_table_list WHERE schema='main' AND type='table' AND NOT wr"
                + " AND name NOT GLOB 'sqlite_*'")) {
      tables.forEach(
          row ->
              largest.put(
                  row.text(0),
                  Statements.number(
                      file, "SELECT max(_rowid_) FROM main." + Sql.quote(row.text(0)))));
    }
    return largest;
  }
}
