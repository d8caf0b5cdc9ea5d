package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.TableShape.Ids;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.IndexDeclaration.Family;
import dev.marmot.sqlite.schema.TableReader.Refusal;
import dev.marmot.sqlite.schema.TableSchema.KeyColumn;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Reads a full-text or R-Tree table that no trigger writes as a table whose key is the rowid. Pure
 * functions of a connection.
 */
public final class DocumentTables {
  private static final String STAYS = "so what the application writes to it stays on this node; ";

  /** Such a table has no trigger to hold a number. Its hash gives one, far from all others. */
  public static final long FIRST_NUMBER = 1L << 38;

  private DocumentTables() {}

  /** With another name or other arguments it is another table: the other nodes create it anew. */
  public static long identity(String sql) {
    return NameIds.of(
        SqlTokens.of(sql).stream()
            .map(token -> Sql.fold(token.value()))
            .collect(Collectors.joining(" ")));
  }

  /** Its number in the change log. */
  public static long number(String sql) {
    return FIRST_NUMBER + Math.floorMod(identity(sql), FIRST_NUMBER);
  }

  static TableSchema read(Connection connection, Catalog catalog, String name)
      throws SQLException, Refusal {
    String sql = catalog.tableSql(name);
    Optional<IndexDeclaration> declared = IndexDeclaration.parse(sql);
    if (declared.isEmpty() || catalog.isWrittenByTrigger(name)) {
      throw new Refusal(
          "it is a virtual table, which can have no triggers, "
              + STAYS
              + "fill it by triggers of an ordinary table, or exclude it");
    }
    if (!declared.get().ownsContent()) {
      throw new Refusal(
          "it is a full-text table that stores no content, "
              + STAYS
              + "remove its content option, or fill it by triggers of an ordinary table");
    }
    Family family = declared.get().family();
    if (family != Family.RTREE) {
      Optional<String> lacking = lacking(connection, name, sql);
      if (lacking.isPresent()) {
        throw new Refusal(
            "it is a full-text table that Marmot cannot write ("
                + lacking.get()
                + "), "
                + STAYS
                + "load its tokenizer with --load-extension, and use neither compress nor locale");
      }
    }
    return table(name, sql, family, columns(connection, name, sql));
  }

  private static Optional<String> lacking(Connection connection, String name, String sql)
      throws SQLException {
    if (IndexDeclaration.option(sql, "compress").isPresent()) {
      return Optional.of("it compresses its content");
    }
    if (IndexDeclaration.option(sql, "locale").filter("1"::equals).isPresent()) {
      return Optional.of("it stores locales");
    }
    return searchFault(connection, name).map(SqliteError::reason);
  }

  /** Why a full-text table cannot be searched. FTS5 loads its tokenizer with the first search. */
  public static Optional<SQLException> searchFault(Connection connection, String name)
      throws SQLException {
    try {
      Statements.execute(
          connection, "SELECT 1 FROM main.%1$s WHERE %1$s MATCH '\"\"'".formatted(Sql.quote(name)));
      return Optional.empty();
    } catch (SQLException e) {
      if (!SqliteError.isStatementFault(e) && !SqliteError.isDamagedIndex(e)) {
        throw e;
      }
      return Optional.of(e);
    }
  }

  private static List<String> columns(Connection connection, String name, String sql)
      throws SQLException {
    List<String> columns = new ArrayList<>();
    try (Query query = new Query(connection, "SELECT name FROM pragma_table_info(?1,'main')")) {
      query.bind(1, name).forEach(row -> columns.add(row.text(0)));
    }
    IndexDeclaration.option(sql, "languageid").ifPresent(columns::add);
    return columns;
  }

  /** An R-Tree takes its key from the first column. In FTS4 a column may be named rowid. */
  private static TableSchema table(String name, String sql, Family family, List<String> columns) {
    boolean rtree = family == Family.RTREE;
    long identity = identity(sql);
    return new TableSchema(
        number(sql),
        name,
        rtree ? KeyKind.ROWID_ALIAS : KeyKind.ROWID,
        rtree ? List.of(new KeyColumn(columns.get(0), "BINARY")) : List.of(),
        Optional.of(rtree ? columns.get(0) : family == Family.FTS4 ? "docid" : "rowid"),
        columns.subList(rtree ? 1 : 0, columns.size()),
        List.of(),
        List.of(),
        TableSchema.Numbering.FIXED,
        List.of(),
        new Ids(identity, columns.stream().map(c -> NameIds.column(identity, c)).toList()),
        Optional.of(name + (rtree ? "_rowid" : "_content")));
  }
}
