package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.FileSchemaReader;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.StoredColumn;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What a file declares at one moment. Immutable.
 *
 * @param named its schema with the identities that names alone give
 * @param tables ordinary tables by folded name, in the order of the file
 * @param refused folded names of tables that are there and cannot replicate
 */
record Layout(Header header, FileSchema named, Map<String, Table> tables, Set<String> refused) {
  /**
   * A replicated table.
   *
   * @param columns stored columns in table order
   */
  record Table(TableSchema schema, MigratedTable named, List<StoredColumn> columns) {
    /** The column that SQLite finds under this name. */
    Optional<StoredColumn> column(String name) {
      String folded = Sql.fold(name);
      return columns.stream().filter(c -> Sql.fold(c.name()).equals(folded)).findFirst();
    }

    /**
     * The table with other identities.
     *
     * @param identified its columns in order
     */
    MigratedTable identified(long id, List<MigratedColumn> identified) {
      List<Long> ids = named.columns().stream().map(MigratedColumn::id).toList();
      return new MigratedTable(
          id,
          named.name(),
          named.sql(),
          identified,
          named.key().stream().map(key -> identified.get(ids.indexOf(key)).id()).toList());
    }
  }

  /** Reads in the connection's transaction. */
  static Layout read(Connection connection, TablePatterns excluded) throws SQLException {
    DatabaseSchema schema = new SchemaReader(excluded).read(connection);
    FileSchema named = FileSchemaReader.read(connection, schema, excluded);
    Map<String, TableSchema> replicated = new HashMap<>();
    schema.tables().values().forEach(table -> replicated.put(Sql.fold(table.name()), table));
    Map<String, List<StoredColumn>> columns = StoredColumn.read(connection);
    Map<String, Table> tables = new LinkedHashMap<>();
    for (MigratedTable table : named.tables().values()) {
      String name = Sql.fold(table.name());
      TableSchema known = replicated.get(name);
      if (known != null) {
        tables.put(name, new Table(known, table, columns.getOrDefault(name, List.of())));
      }
    }
    return new Layout(
        Header.read(connection),
        named,
        Collections.unmodifiableMap(tables),
        schema.refused().stream().map(t -> Sql.fold(t.table())).collect(Collectors.toSet()));
  }
}
