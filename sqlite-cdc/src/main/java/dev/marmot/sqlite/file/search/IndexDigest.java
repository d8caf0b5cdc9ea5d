package dev.marmot.sqlite.file.search;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.document.ValueHash;
import dev.marmot.sqlite.schema.IndexDeclaration.Family;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A hash of what a search index answers, whatever order its documents came in: its terms with their
 * positions, its stored values and its ranking. Document ids count where all nodes have the same.
 *
 * @param problem why it cannot be read; then the value means nothing
 */
public record IndexDigest(long value, Optional<String> problem) {
  private static final String TERMS = "temp.__marmot__terms";

  /** Larger values count by their length, so that a row needs little memory. */
  private static final int MOST_VALUE_BYTES = 1 << 20;

  /** Reads the whole index, in the connection's transaction. */
  public static IndexDigest read(Connection connection, SearchIndex index) throws SQLException {
    long[] value = {0};
    Optional<String> problem =
        Savepoint.attempt(
            connection, () -> value[0] = of(new StoredIndex(connection, "main", index)));
    return new IndexDigest(value[0], problem);
  }

  static long of(StoredIndex stored) throws SQLException {
    Connection connection = stored.connection();
    int firstColumn = stored.index().hasStableIds(connection) ? 0 : 1;
    Statements.flushVirtualTables(stored.connection());
    if (stored.family() == Family.RTREE) {
      List<String> columns = stored.columns(stored.database(), stored.index().name());
      return rows(connection, stored.table(), columns.subList(firstColumn, columns.size()));
    }
    long sum = terms(stored, firstColumn == 0);
    for (String suffix : List.of("docsize", "content")) {
      List<String> columns =
          new ArrayList<>(stored.shadows().columns(suffix).stream().skip(firstColumn).toList());
      columns.remove("origin"); // contentless_delete notes the segment there
      sum += columns.isEmpty() ? 0 : rows(connection, stored.shadows().name(suffix), columns);
    }
    if (stored.family() == Family.FTS5) {
      sum += rows(connection, stored.shadows().name("config") + " WHERE k='rank'", List.of("v"));
    }
    return sum;
  }

  private static long terms(StoredIndex stored, boolean withIds) throws SQLException {
    Connection connection = stored.connection();
    String of = stored.database() + "," + Sql.quote(stored.index().name());
    boolean fts5 = stored.family() == Family.FTS5;
    Statements.execute(
        connection,
        "CREATE VIRTUAL TABLE %s USING %s"
            .formatted(TERMS, fts5 ? "fts5vocab(" + of + ",instance)" : "fts4aux(" + of + ")"));
    long sum =
        fts5
            ? hash(connection, positions(stored, withIds), 3)
            : hash(connection, "SELECT term,col,documents,occurrences FROM " + TERMS, 4);
    Statements.execute(connection, "DROP TABLE " + TERMS);
    return sum;
  }

  /** Sums up the occurrences of each term in SQLite: there are too many to fetch them. */
  private static String positions(StoredIndex stored, boolean withIds) throws SQLException {
    List<String> columns = stored.columns(stored.database(), stored.index().name());
    String column =
        IntStream.range(0, columns.size())
            .mapToObj(i -> " WHEN %s THEN %d".formatted(Sql.literal(columns.get(i)), i + 1))
            .collect(Collectors.joining("", "CASE col", " ELSE 0 END"));
    return ("SELECT term,count(*),sum((%1$s*48271 %% %3$d+%2$s)"
            + "*((%1$s*16807+ifnull(offset,0)+1) %% %3$d) %% %3$d) FROM %4$s GROUP BY term")
        .formatted(
            withIds ? "(doc % " + Integer.MAX_VALUE + "+1)" : "1",
            column,
            Integer.MAX_VALUE,
            TERMS);
  }

  /** Of the rows of the tables that an index is derived from, with the rowids that it may hold. */
  static long ofSources(Connection connection, SearchIndex index) throws SQLException {
    boolean rowids = index.usesLocalRowids(connection);
    long sum = 0;
    for (MigratedTable source : index.sources()) {
      List<String> columns =
          new ArrayList<>(source.columns().stream().map(MigratedColumn::name).toList());
      if (source.rowidKey() || (rowids && SearchIndex.hasRowid(source))) {
        columns.add("_rowid_");
      }
      sum = 31 * sum + rows(connection, "main." + Sql.quote(source.name()), columns);
    }
    return sum;
  }

  private static long rows(Connection connection, String from, List<String> columns)
      throws SQLException {
    String values =
        columns.stream()
            .map(
                column ->
                    "iif(octet_length(%1$s)>%2$d,octet_length(%1$s),%1$s)"
                        .formatted(Sql.quote(column), MOST_VALUE_BYTES))
            .collect(Collectors.joining(","));
    return hash(connection, "SELECT " + values + " FROM " + from, columns.size());
  }

  private static long hash(Connection connection, String sql, int columns) throws SQLException {
    long[] sum = {0};
    try (Query query = new Query(connection, sql)) {
      query.forEach(
          row -> {
            HashStream64 hash = Hashing.xxh3_64().hashStream();
            row.values(0, columns).forEach(value -> ValueHash.add(value, hash));
            sum[0] += hash.getAsLong();
          });
    }
    return sum[0];
  }
}
