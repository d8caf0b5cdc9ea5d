package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.ddl.IdentifiedTables;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.TableSet;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Reads single rows of a snapshot in the columns of the live file. Confined to one transaction. */
final class DonorRows implements AutoCloseable {
  private final ApplyTransaction tx;
  private final TableSet<RowReader> readers;
  private final Map<Long, TableSchema> tables = new HashMap<>();

  DonorRows(Connection snapshot, StoreOptions options, ApplyTransaction tx) throws SQLException {
    DatabaseSchema schema =
        IdentifiedTables.of(
            options.schemaReader().read(snapshot), SchemaMemory.ofSnapshot(snapshot).schema());
    schema.tables().values().forEach(table -> tables.put(table.identity(), table));
    this.readers =
        new TableSet<>(
            snapshot,
            schema,
            (on, table, encoding) -> new RowReader(on, table, options.largeValues()));
    this.tx = tx;
  }

  /** Empty if the snapshot has no such row. */
  Optional<RowImage> find(ReplicaRow row) {
    RowImage wanted = row.image();
    TableSchema table = tables.get(NameIds.table(wanted.shape()));
    if (table == null) {
      return Optional.empty();
    }
    try {
      return Optional.ofNullable(
              Objects.requireNonNull(readers.named(table.name())).find(wanted.key()))
          .map(found -> tx.row(found.image(table.shape(), wanted.keyHash())).image());
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read a row of the snapshot", e);
    }
  }

  @Override
  public void close() throws SQLException {
    readers.close();
  }
}
