package dev.marmot.sqlite.mirror.storage;

import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.snapshot.StagedStore;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.FirstHashes;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.triggers.Hooks;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** A sealed snapshot that is open to be written again. Confined to one thread. */
record OrderedCopy(WriteSide side, StagedStore store) {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  static Connection connect(Path file) throws SQLException {
    return new DatabaseFile(file, LOCK_WAIT).connect();
  }

  static OrderedCopy on(Connection connection, StoreOptions options) throws SQLException {
    Hooks hooks = new Hooks(options.schemaReader(), () -> {}, options.gaps());
    Bookkeeping.create(connection, new SecureRandom()); // an older version made fewer tables
    FirstHashes.take(connection, options, true);
    var unused = hooks.install(connection, true, 0);
    SchemaMemory.keepKnown(connection);
    BookkeepingMemory memory = BookkeepingMemory.load(connection, options.clock());
    WriteSide side = WriteSide.open(connection, hooks, memory, true, options);
    return new OrderedCopy(side, new StagedStore(connection, side, hooks, options, memory.state()));
  }
}
