package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.install.InstallTransaction;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.apply.snapshot.FittingSnapshot;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.Staging;
import dev.marmot.sqlite.capture.CaptureSide;
import dev.marmot.sqlite.capture.patch.BeforeImages;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.watch.FileWatch;
import dev.marmot.sqlite.capture.watch.OwnCommits;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.FirstHashes;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.bookkeeping.StoredReferences;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.RestartGuard;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.db.WalTrim;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.document.WalRowids;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.file.triggers.IncrementSql;
import dev.marmot.sqlite.file.triggers.KeyBlocks;
import dev.marmot.sqlite.file.triggers.StandbyTrigger;
import dev.marmot.sqlite.migration.apply.SchemaApplier;
import dev.marmot.sqlite.migration.apply.SchemaTarget;
import dev.marmot.sqlite.migration.apply.UnsharedSchema;
import dev.marmot.sqlite.migration.capture.LateRows;
import dev.marmot.sqlite.migration.capture.MigrationWatch;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The connections of a store, each with what is prepared on it, and what they share. */
record StoreSides(
    Hooks hooks,
    WriteSide write,
    CaptureSide capture,
    StatusSide status,
    BookkeepingMemory memory,
    FileWatch watch,
    Optional<SchemaReplication> schema,
    WalTrim walTrim,
    RestartGuard guard,
    BeforeImages beforeImages,
    IncrementMaintenance increments)
    implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StoreSides.class);

  /**
   * Connects, and makes the hooks and Marmot's own tables where they are missing.
   *
   * @param first what has to see the file as it is when the hooks are installed for the first time
   */
  static StoreSides open(DatabaseFile file, StoreOptions own, Hooks.Moment first)
      throws SQLException, IOException {

    List<AutoCloseable> opened = new ArrayList<>();
    try {
      Connection write = connect(file, opened);
      opened.add(0, file.guard());
      file.useGuardedWal(write, own.name());
      boolean replicating = createTables(write);
      SchemaMemory.markTriggers(write);
      FirstHashes.take(write, own, replicating);
      BookkeepingMemory memory = BookkeepingMemory.load(write, own.clock());
      StoreOptions options = own.following(memory::settings);
      Hooks hooks =
          new Hooks(
              options.schemaReader(),
              first,
              options.gaps(),
              new KeyBlocks(options.keysOf(), memory::state, memory::settings));
      WriteSide writing = WriteSide.open(write, hooks, memory, replicating, options);
      BeforeImages images = writing.merging().rememberRows();
      FileWatch watch = FileWatch.open(file.path(), memory);
      opened.add(watch);
      OwnCommits commits = watch.ownCommits(write);
      writing.commitThrough(commits);
      Path walFile = OpenFile.wal(file.path().toRealPath());
      WalRowids wal = new WalRowids(walFile, connect(file, opened));
      Optional<SchemaReplication> schema = Optional.empty();
      if (options.schema().isPresent()) {
        MigrationWatch pinned = MigrationWatch.open(file, hooks, memory, watch::isSound, options);
        opened.add(0, pinned);
        pinned.protect(wal, images);
        schema = Optional.of(beginSchema(pinned, write, hooks, memory, options));
      }

      CaptureSide capture =
          CaptureSide.open(connect(file, opened), hooks, memory, wal, images, options);
      StatusSide status = new StatusSide(connect(file, opened), options.schemaReader(), watch);
      Optional<MigrationWatch> pinned = schema.map(SchemaReplication::capture);
      Runnable movePin = () -> pinned.ifPresent(MigrationWatch::movePin);
      StoreSides sides =
          new StoreSides(
              hooks,
              writing,
              capture,
              status,
              memory,
              watch,
              schema,
              new WalTrim(write, walFile, movePin, commits::commitNothing),
              file.guard(),
              images,
              new IncrementMaintenance(write, options));
      opened.clear();
      return sides;
    } finally {
      opened.forEach(StoreSides::closeQuietly);
    }
  }

  private static SchemaReplication beginSchema(
      MigrationWatch pinned,
      Connection write,
      Hooks hooks,
      BookkeepingMemory memory,
      StoreOptions options)
      throws SQLException {
    pinned.begin();
    memory.refillSchemaWith(new EmptiedSchema(pinned::known));
    SchemaApplier applier = new SchemaApplier(write, hooks, options, pinned);
    applier.clean();
    return new SchemaReplication(pinned, applier);
  }

  /**
   * Makes the bookkeeping tables; says whether they were there, so that the file was replicated.
   */
  private static boolean createTables(Connection connection) throws SQLException {
    return Waiting.immediately(
        connection,
        "create the bookkeeping tables",
        () -> {
          boolean before = Bookkeeping.exists(connection);
          Bookkeeping.create(connection, new SecureRandom());

          return before;
        });
  }

  /** Waits until the application has finished changing the schema and the change is captured. */
  void awaitSchema() {
    schema.ifPresent(both -> both.capture().awaitSettled());
  }

  void captureSchemaChange() throws SQLException {
    if (schema.isPresent()) {
      schema.get().capture().awaitSettled(watch.version());
    }
  }

  /** Remembers what leaves the node, so that a restore cannot take it back unnoticed. */
  Optional<CapturedChanges> capture(long afterSeq, CaptureLimits limits) throws SQLException {
    beforeImages.mirror().shortenLag();
    Optional<CapturedChanges> captured = capture.capture(afterSeq, limits, memory.state());
    captured.ifPresent(changes -> memory.captured(changes.newest()));
    if (captured.isPresent() && beforeImages.isActive()) {
      beforeImages.mirror().sending(afterSeq, captured.get());
    }
    return captured;
  }

  long newestSeq() throws SQLException {
    return capture.newestSeq(watch.version());
  }

  /** The position is read first: a row that is deferred after that has a later one. */
  long watermark(InstantSource clock) throws SQLException {
    long taken = capture.takenUpTo(memory.state().position());
    return LateRows.seenByRebuild(capture.connection(), taken, clock);
  }

  /** The applier has committed a transaction. */
  void committed(ReplicaState now) {
    memory.state(now);
    try {
      if (schema.isPresent()) {
        schema.get().capture().committed();
      }
      renewTriggers();
      walTrim.run();
    } catch (SQLException | SqliteReplicationException e) {
      log.atWarn()
          .setCause(e)
          .log("database file maintenance failed"); // everything is committed all the same
    }
  }

  private void installed(ReplicaState now) {
    memory.forget(Adoption.MUST_INSTALL);
    memory.forget(Adoption.ROLLBACK);
    committed(now);
  }

  PreparedMigration prepare(SchemaTarget target, Supplier<ApplyTransaction> transactions) {
    return watch.use(
        "change the schema",
        () ->
            PreparedMigration.prepare(
                write, schema.orElseThrow().apply().to(target), transactions));
  }

  /**
   * Begins to take a snapshot into the file, which has got its schema first.
   *
   * @param transactions begins an apply transaction
   */
  InstallTransaction install(
      SqliteSnapshot from,
      Staging staging,
      StoreOptions options,
      Supplier<ApplyTransaction> transactions)
      throws SQLException, IOException {
    if (options.valueFiles().isPresent()) {
      try (Connection donor = from.connect()) {
        StoredReferences.unload(donor, options.valueFiles().get());
      }
    }
    while (true) {
      if (schema.isPresent()) {
        takeSchema(from, schema.get().capture().known(), transactions);
      }
      Optional<KnownFile> file = schema.map(both -> both.capture().known());
      Optional<FileSchema> known = file.map(KnownFile::schema);
      long seen = memory.state().position();
      FittingSnapshot snapshot =
          staging.fit(from, file.map(KnownFile::pending).orElse(List.of()), seen);
      InstallTransaction install = null;
      try {
        install =
            InstallTransaction.begin(
                write,
                snapshot,
                options,
                memory.state(),
                this::installed,
                capture.sendsDocuments());
      } finally {
        if (install == null) {
          snapshot.close();
        }
      }
      if (write.schema().equals(known)) {
        return install;
      }
      install.close(); // the application changed it again
    }
  }

  private void takeSchema(
      SqliteSnapshot from, KnownFile known, Supplier<ApplyTransaction> transactions)
      throws SQLException {
    try (Connection donor = from.connect()) {
      if (memory.meta(Adoption.MUST_INSTALL).isEmpty()) { // else the operator has given the file up
        UnsharedSchema.check(known, SchemaMemory.ofSnapshot(donor).ordered());
      }
      try (PreparedMigration migration =
          prepare(SchemaTarget.of(donor, from.state().position()), transactions)) {
        migration.runBefore(donor);
      }
    }
  }

  /** Makes the application's writes fail with a message, or succeed again. */
  void refuseWrites(Optional<String> message) throws SQLException {
    List<String> unreplicated =
        message.isEmpty()
            ? List.of()
            : status.withSchema("list the tables", (in, read) -> read).unsupported().stream()
                .map(DatabaseSchema.RefusedTable::table)
                .toList();
    if (!StandbyTrigger.is(write.connection(), message, unreplicated)) {
      changeOwnObjects(
          "set whether the application may write",
          in -> StandbyTrigger.set(in, message, unreplicated));
    }
    schema.ifPresent(both -> both.apply().writesRefused(message.isPresent()));
  }

  /**
   * Creates or drops objects of Marmot's own, in a transaction; the application's schema stays
   * known.
   */
  void changeOwnObjects(String what, StatusSide.Walk change) throws SQLException {
    Connection connection = write.connection();
    Waiting.Action<Boolean> action =
        () -> {
          change.over(connection);
          return true;
        };
    var unused =
        schema.isPresent()
            ? schema.get().apply().writeOwnTables(what, action)
            : Waiting.immediately(connection, what, action);
  }

  /**
   * @param writing runs first if they are, and may take its time
   */
  boolean keysAreDue(Runnable writing) {
    boolean due = write.keys().areDue();
    watch.run("install the key blocks", this::renewTriggers);
    if (!due) {
      return false;
    }
    writing.run();
    return !write.keys().areDeferred();
  }

  /** False if a migration in this file keeps its blocks from following the layout. */
  boolean followKeyLayout() {
    watch.run("install the key blocks", this::renewKeyBlocks);
    return !write.keys().areStale();
  }

  private void renewTriggers() throws SQLException {
    renewKeyBlocks();
    if (write.sends()) {
      renewIncrements();
    }
  }

  /** Follows a change of the members or the writers. During a migration, its capture does that. */
  private void renewKeyBlocks() throws SQLException {
    if (!write.keys().areStale()) {
      return;
    }
    Connection connection = write.connection();
    if (!hooks.current(connection, hooks.read(connection).schema())) {
      if (schema.isEmpty()) {
        var unused = hooks.install(connection, true, memory.seqFloor());
      } else if (!schema
          .get()
          .apply()
          .writeOwnTables("install the key blocks", this::renewIfKnown)) {
        return;
      }
    }
    write.keys().renewed();
  }

  private void renewIncrements() throws SQLException {
    MergePolicy policy = beforeImages.policy();
    DatabaseSchema tables = write.tables().schema();
    Connection connection = write.connection();
    if (!increments.isStale(policy, tables) || !write.isCurrent()) {
      return;
    }
    Map<String, String> due = increments.due(policy, tables);
    if (due.isEmpty()) {
      increments.checked(policy, tables);
      return;
    }
    changeOwnObjects(
        "install the triggers of counters",
        in -> {
          if (write.isCurrent()) {
            IncrementSql.write(connection, due);
          }
        });
  }

  private boolean renewIfKnown() throws SQLException {
    boolean known =
        Header.read(write.connection()).equals(schema.orElseThrow().capture().known().header());
    if (known) {
      var unused = hooks.renew(write.connection(), Map.of());
    }
    return known;
  }

  OptionalLong heldSchema() {
    try {
      return write.heldSchema();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the schema's version", e);
    }
  }

  /**
   * Ends what watches the file, which is about to be deleted. Calls that are under way complete.
   */
  void retire() {
    watch.retire();
    schema.ifPresent(both -> both.capture().retire());
  }

  /** See {@link KeylessRows}. */
  List<String> keylessRows() {
    return status.keylessRows(capture.withoutKey());
  }

  /** What the operator should know. */
  List<String> warnings(Optional<String> dropped) {
    List<String> warnings = new ArrayList<>(dropped.stream().toList());

    Warnings.passedIndexes(write.triggers().passedIndexes(), warnings);
    Warnings.notFollowed(write.triggers().local().failures(), warnings);
    write.merging().lastWarnings().forEach(entry -> warnings.add(Warnings.of(entry)));

    guard.warning().ifPresent(warnings::add);
    ApplicationTransactions.of(write.connection()).warning().ifPresent(warnings::add);

    keylessRows().forEach(table -> warnings.add(Warnings.keyless(table)));
    warnings.addAll(status.warnings());
    return List.copyOf(warnings);
  }

  private static Connection connect(DatabaseFile file, List<AutoCloseable> opened)
      throws SQLException {
    Connection connection = file.connect();
    opened.add(connection);
    return connection;
  }

  private static void closeQuietly(AutoCloseable part) {
    try {
      part.close();
    } catch (Exception e) {
      // The reason why opening failed is on its way to the caller.
      return;
    }
  }

  /**
   * Leaves a file that is in doubt as it is until the process ends: SQLite would write the
   * write-ahead log into whatever is there now, and delete the one that is beside it.
   */
  @Override
  public void close() throws SQLException {
    if (watch.doubt().isPresent()) {
      guard.close();
      return;
    }
    try (beforeImages;
        write;
        guard;
        capture;
        watch) {
      status.close();
      if (schema.isPresent()) {
        schema.get().capture().close();
      }
    }
  }
}
