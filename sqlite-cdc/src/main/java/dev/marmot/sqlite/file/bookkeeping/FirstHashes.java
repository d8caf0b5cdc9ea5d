package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.schema.DocumentTables;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Optional;

/** Gives a file that has documents and no hashes its {@link HashTable}. Stateless. */
public final class FirstHashes {
  private FirstHashes() {}

  /**
   * The documents that are there are not sent, except those of a table that the application has
   * created since the schema was last captured. Outside a transaction.
   *
   * @param replicating the file was replicated without its documents, so they are inherited.
   *     Otherwise the nodes of a new cluster compare them
   */
  public static void take(Connection connection, StoreOptions options, boolean replicating)
      throws SQLException {
    String virtual = "SELECT count(*) FROM main.sqlite_schema WHERE type='table' AND rootpage=0";
    if (Statements.number(connection, virtual) == 0 || HashTable.exists(connection)) {
      return;
    }
    Collection<TableSchema> tables = options.schemaReader().read(connection).documents().values();
    if (tables.isEmpty()) {
      return;
    }
    Optional<KnownFile> known =
        options.schema().isPresent() ? SchemaMemory.load(connection) : Optional.empty();
    HashTable.create(
        connection,
        tables.stream().filter(table -> known.isEmpty() || has(known.get(), table)).toList(),
        replicating);
  }

  private static boolean has(KnownFile file, TableSchema table) {
    return file.schema().objects().stream()
        .filter(object -> object.is(SchemaObject.Kind.VIRTUAL_TABLE, table.name()))
        .anyMatch(object -> DocumentTables.identity(object.sql()) == table.identity());
  }
}
