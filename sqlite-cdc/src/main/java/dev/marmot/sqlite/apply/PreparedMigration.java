package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.search.IndexFollower;
import dev.marmot.sqlite.migration.apply.AppliedSchema;
import dev.marmot.sqlite.migration.apply.SchemaTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A schema change whose slow part is done. The applier owns its transaction: {@link #begin}, the
 * rows, {@link #finish}, commit. Confined to the applier's thread.
 */
public final class PreparedMigration implements AutoCloseable {
  private static final String WHAT = "change the schema";

  private final WriteSide side;
  private final SchemaTransaction schema;
  private final Supplier<ApplyTransaction> transactions;
  private Consumer<AppliedSchema> listener = applied -> {};
  private @Nullable Begun begun;

  private record Begun(ApplyTransaction transaction, AppliedSchema applied) {}

  private PreparedMigration(
      WriteSide side, SchemaTransaction schema, Supplier<ApplyTransaction> transactions) {
    this.side = side;
    this.schema = schema;
    this.transactions = transactions;
  }

  /**
   * Does the slow part of the change.
   *
   * @param transactions begins the store's apply transaction
   */
  public static PreparedMigration prepare(
      WriteSide side, SchemaTransaction schema, Supplier<ApplyTransaction> transactions)
      throws SQLException {
    schema.prepare();
    return new PreparedMigration(side, schema, transactions);
  }

  /** Reports the conversion in the apply transaction, before any row is written. */
  public PreparedMigration reportingTo(Consumer<AppliedSchema> converted) {
    listener = converted;
    return this;
  }

  /** Begins the apply transaction. The file has the new schema in it. Call once. */
  public ApplyTransaction begin() {
    try {
      side.scanLog();
      Optional<AppliedSchema> applied = schema.tryBegin(side::scanLogUnderLock);
      while (applied.isEmpty()) {
        schema.prepare();
        side.scanLog();
        applied = schema.tryBegin(side::scanLogUnderLock);
      }
      if (schema.isOpen()) {
        side.beginMigration(MigrationState.of(applied.get()));
      }
      ApplyTransaction transaction = transactions.get();
      begun = new Begun(transaction, applied.get());
      listener.accept(applied.get());
      return transaction;
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(WHAT, e);
    }
  }

  /**
   * Call after the rows are written and before the commit. Decides about concurrent rows that the
   * new schema refuses, and checks the result.
   *
   * @throws ChecksumMismatchException if a table differs from the author's
   */
  public void finish() {
    Optional<ConcurrentRows> concurrent = concurrentRows();
    ApplyTransaction transaction = begun().transaction();
    concurrent.ifPresent(
        rows -> {
          rows.resolveWaiting(begun().applied().rows().unseen());
          transaction.run("restore the pending rows", rows::restoreLocal);
        });
    transaction.run(
        "check the result of a schema change",
        () -> schema.check(this::isComparable, transaction::close));
    transaction.run(
        "fill the search indexes",
        () ->
            new IndexFollower(side.connection(), begun().applied().after().schema())
                .follow(schema.source().changes()));
  }

  /** Not if rows of the table are pending, or are kept elsewhere for reasons of this node alone. */
  private boolean isComparable(String name) {
    try {
      TableWriter table = side.tables().named(name);
      if (table == null || side.again().hasRowsOf(table.schema())) {
        return false;
      }
      boolean[] pending = {false};
      side.pending().forEach(table.schema().id(), seq -> pending[0] = true);
      return !pending[0] && !side.kept().parked().any() && !side.kept().held().anyRefused(name);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("check the result of a schema change", e);
    }
  }

  private Begun begun() {
    return Objects.requireNonNull(begun);
  }

  /** A copy only follows the order log, where the nodes' decisions arrive as rows. */
  private Optional<ConcurrentRows> concurrentRows() {
    return side.migration()
        .filter(state -> side.again().sends())
        .map(state -> new ConcurrentRows(begun().transaction(), side, state, schema.source()));
  }

  /** Makes a change that has no rows of its own. */
  public void run() {
    try (ApplyTransaction transaction = begin()) {
      finish();
      transaction.commit();
    }
  }

  /** Gives the file the schema of a snapshot whose rows are installed next. */
  public void runBefore(Connection snapshot) throws SQLException {
    try (ApplyTransaction transaction = begin();
        DonorRows donor = new DonorRows(snapshot, side.options(), transaction)) {
      Optional<ConcurrentRows> rows = concurrentRows();
      if (rows.isPresent()) {
        rows.get()
            .restoreLocal(
                donor::find, Bookkeeping.load(snapshot).newestSeqOf(transaction.state().file()));
      }
      transaction.commit();
    }
  }

  /** Removes the replaced tables, or after a failure the prepared ones. */
  @Override
  public void close() {
    side.endMigration();
    try {
      schema.close();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(WHAT, e);
    }
  }
}
