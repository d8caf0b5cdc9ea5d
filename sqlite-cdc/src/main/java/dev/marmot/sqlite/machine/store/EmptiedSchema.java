package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory.SchemaRefill;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.ddl.state.UncertainTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/**
 * Writes the known schema back after the application emptied Marmot's tables, and marks each table
 * as uncertain: the keys of deleted rows may be gone from the change log, and only a comparison
 * with the other nodes finds them. Immutable.
 */
record EmptiedSchema(Supplier<KnownFile> known) implements SchemaRefill {
  @Override
  public void write(Connection connection) throws SQLException {
    KnownFile file = known.get();
    SchemaMemory.save(connection, file);
    for (long table : file.schema().tables().keySet()) {
      UncertainTable.note(connection, table, ThreadLocalRandom.current().nextLong());
    }
  }
}
