package dev.marmot.sqlite.file.content;

import dev.marmot.sqlite.file.ddl.FileSchemaReader;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.search.IndexDigest;
import dev.marmot.sqlite.file.search.SearchIndex;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The digests of a file's search indexes, to compare nodes by. Pure functions of a connection. */
final class IndexHashes {
  private IndexHashes() {}

  /**
   * By name in lower case. Which documents come from a row is not known, so an index is left out as
   * a whole while one of its rows is.
   *
   * @param undecided names in lower case of the tables with rows that are left out
   */
  static Map<String, IndexDigest> read(
      Connection connection, DatabaseSchema schema, TablePatterns excluded, Set<String> undecided)
      throws SQLException {
    Map<String, IndexDigest> digests = new TreeMap<>();
    for (SearchIndex index : SearchIndex.all(FileSchemaReader.read(connection, schema, excluded))) {
      Optional<String> problem =
          index.isLocal(connection)
              ? Optional.of("it indexes a table that is not replicated")
              : Stream.concat(
                      index.sources().stream().map(MigratedTable::name), Stream.of(index.name()))
                  .filter(table -> undecided.contains(Sql.fold(table)))
                  .findFirst()
                  .map(table -> "rows of table " + table + " are not yet replicated");
      digests.put(
          index.key(),
          problem.isPresent() ? new IndexDigest(0, problem) : IndexDigest.read(connection, index));
    }
    return digests;
  }
}
