package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.ChecksumMismatchException;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.file.bookkeeping.PossibleDeletes;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One schema change of a file: {@link #prepare} without the write lock, {@link #tryBegin} with it.
 * The caller commits. Confined to the applier's thread.
 */
public final class SchemaTransaction implements AutoCloseable {
  private final SchemaApplier file;
  private final SchemaTarget target;
  private @Nullable Beforehand prepared;
  private @Nullable ResultCheck check;
  private boolean locked;

  SchemaTransaction(SchemaApplier file, SchemaTarget target) {
    this.file = file;
    this.target = target;
  }

  /** Fills the new versions of large tables, in short transactions. */
  public void prepare() throws SQLException {
    file.gate.awaitSettled();
    file.clean();
    FileSchema known = file.gate.known().schema();
    FileSchema next = target.schemaOf(file.gate.known());
    prepared =
        new Beforehand(
            file.isCopy()
                ? Preparation.none(file.connection, known)
                : Preparation.run(
                    file.connection,
                    file.writer,
                    known,
                    next,
                    file.longestLock(),
                    file.isWritable()),
            UnseenRows.find(file.connection, file.options, known, next, target.source()));
    check = new ResultCheck(file.connection, target.migration(), known, next, prepared.tables());
  }

  /**
   * Takes the write lock and converts the file. A change that the application cannot see is
   * committed at once, so that the change log is not read again under the lock; any other leaves
   * the transaction open.
   *
   * @param ready runs under the lock, before the conversion; false if it finds another schema
   * @return empty if the application has changed the schema since {@link #prepare}: prepare again
   */
  public Optional<AppliedSchema> tryBegin(Waiting.Action<Boolean> ready) throws SQLException {
    Beforehand tables = Objects.requireNonNull(prepared);
    file.gate.lock();
    locked = true;
    Waiting.lock(file.connection, "change the schema");
    KnownFile known = file.gate.known();
    if (!Header.read(file.connection).equals(known.header())
        || !tables.tables().isFor(known.schema())
        || !ready.run()) {
      release();
      return Optional.empty();
    }
    PossibleDeletes.settleAll(file.connection, file.options.schemaReader());
    AppliedSchema applied = new SchemaFollower(file, known, tables).apply(target);
    file.gate.expect(applied.after(), file.connection);
    if ((!applied.visible() && !file.isCopy())
        || !file.options.keeps(SchemaRule.SCHEMA_COMES_WITH_ROWS)) {
      commit();
    }
    return Optional.of(applied);
  }

  /** What the conflict log names as the cause. */
  public OrderedSchema source() {
    return target.source();
  }

  /** Whether {@link #tryBegin} has left the transaction open. */
  public boolean isOpen() {
    return locked;
  }

  /**
   * Compares the result with the author's, in the transaction and after the rows.
   *
   * @param comparable whether this node holds exactly the order log's rows of a table
   * @param rollback ends the transaction
   * @throws ChecksumMismatchException after a rollback; the table is saved beside the database
   */
  public void check(Predicate<String> comparable, Runnable rollback) throws SQLException {
    Optional<ResultCheck.Mismatch> found = Objects.requireNonNull(check).finish(comparable);
    if (found.isEmpty()) {
      return;
    }
    rollback.run();
    OrderedSchema change = target.source();
    String message =
        "table %s differs from node %d's after its schema change at position %d (%d rows here, %d there): the change was not committed here"
            .formatted(
                found.get().table().name(),
                change.origin(),
                change.position(),
                found.get().rows(),
                found.get().expectedRows());
    MigratedTable former = file.gate.known().schema().tables().get(found.get().table().id());
    try {
      String saved =
          file.isCopy() || former == null
              ? ""
              : "; this node's rows are saved in "
                  + TableExport.save(file.connection, former.name(), change.position());
      throw new ChecksumMismatchException(message + saved, change.origin(), change.position());
    } catch (IOException e) {
      throw new SqliteReplicationException(
          message + ", and this node's rows cannot be saved: " + FileFaults.advice(e), e);
    }
  }

  /** Makes the whole change where no rows belong to it and nothing is pending, as in a copy. */
  public void run() throws SQLException {
    do {
      prepare();
    } while (tryBegin(() -> true).isEmpty());
    if (locked) {
      commit();
    }
  }

  private void commit() throws SQLException {
    Statements.execute(file.connection, "COMMIT");
    file.gate.committed();
    release();
  }

  private void release() throws SQLException {
    if (locked) {
      locked = false;
      try {
        Waiting.undo(file.connection);
      } finally {
        file.gate.unlock();
      }
    }
  }

  /** Rolls back unless committed, and removes the tables that are left over. */
  @Override
  public void close() throws SQLException {
    release();
    file.clean();
  }
}
