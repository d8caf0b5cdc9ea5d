package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.apply.snapshot.CopyKind;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.apply.snapshot.Staging;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.WalSync;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.LongSupplier;

/** A database that a store has open, with everything that is bound to its path. */
record OpenFile(Path path, Staging staging, WalSync walSync, StoreSides sides) {
  // How long SQLite itself waits for a lock before the store looks whether it may go on waiting.
  private static final Duration LOCK_WAIT = Duration.ofMillis(250);

  static OpenFile open(Path database, StoreOptions options, Hooks.Moment first)
      throws SQLException, IOException {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    file.check();
    Path real = database.toRealPath();
    Staging staging = new Staging(real, options);
    staging.clean();
    return new OpenFile(
        real, staging, new WalSync(wal(real)), StoreSides.open(file, options, first));
  }

  StagedReplica stage(CopyKind kind) {
    sides.awaitSchema();
    LongSupplier seqFloor =
        () -> Math.max(sides.capture().seqFloor(), sides.memory().state().newestOwnSeq());
    return sides
        .watch()
        .use(
            "copy the file",
            () ->
                staging.stage(
                    seqFloor, sides.beforeImages(), kind, sides.capture().sendsDocuments()));
  }

  Reading openRead(TablePatterns excluded) {
    return sides
        .watch()
        .use("read the file", () -> Reading.open(path, excluded, sides.capture().sendsDocuments()));
  }

  static Path wal(Path database) {
    return database.resolveSibling(database.getFileName() + "-wal");
  }
}
