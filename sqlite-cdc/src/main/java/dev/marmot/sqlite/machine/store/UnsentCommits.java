package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RolledBack;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.Hooks;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * The commits of a file that may not be sent any more
 * (docs/internals/protocol.md#terms-of-a-primary). Confined to the applier thread.
 */
final class UnsentCommits {
  private final CurrentFile file;
  private final Path database;
  private final StoreOptions options;
  private long rows;

  UnsentCommits(CurrentFile file, Path database, StoreOptions options) {
    this.file = file;
    this.database = database;
    this.options = options;
  }

  /** Can be repeated after a crash at any point. */
  RolledBack discard(SqliteSnapshot snapshot, int self) {
    return file.sides().watch().use("roll back unsent commits", () -> discardNow(snapshot, self));
  }

  private RolledBack discardNow(SqliteSnapshot snapshot, int self) throws SQLException {
    ReplicaState theirs = snapshot.state();
    RolledBack result;
    try (ApplyTransaction transaction = file.begin()) {
      ReplicaState mine = file.sides().memory().state();
      LastApplied last = theirs.lastOf(self);
      long sent = Math.max(mine.newestOwnSeq(), last.file() == mine.file() ? last.maxSeq() : 0);
      List<String> schema = schemaChanges(snapshot);
      boolean hadRowids = file.sides().write().cancelRowidResend(sent);
      keepRows(transaction, sent, self, theirs);
      if (rows == 0 && schema.isEmpty()) {
        if (hadRowids) {
          transaction.commit();
        }
        return new RolledBack(0, schema, Optional.empty());
      }
      Optional<Path> copy =
          !schema.isEmpty()
              ? Optional.of(Adoption.keepAside(database, options.clock().instant()))
              : Optional.empty();
      cancel(sent, theirs.position());
      transaction.commit();
      result = new RolledBack(rows, schema, copy);
    }
    file.sides().memory().meta(Adoption.ROLLBACK, String.valueOf(theirs.position()));
    if (file.sides().schema().isPresent()) {
      file.sides().schema().get().apply().forgetPending();
    }
    return result;
  }

  private List<String> schemaChanges(SqliteSnapshot snapshot) throws SQLException {
    Optional<KnownFile> known = file.sides().schema().map(both -> both.capture().known());
    if (known.isEmpty()) {
      return List.of();
    }
    try (Connection donor = snapshot.connect()) {
      int unsent = known.get().pendingBehind(SchemaMemory.ofSnapshot(donor).ordered()).size();
      List<String> words = known.get().describePending();
      return words.subList(words.size() - unsent, words.size());
    }
  }

  private void keepRows(ApplyTransaction transaction, long sent, int self, ReplicaState theirs)
      throws SQLException {
    WriteSide side = file.sides().write();
    side.pending().settleUpTo(sent);
    side.pending()
        .forEach(
            (id, canonical, seq) -> {
              TableWriter table = side.tables().withId(id);
              if (table == null) {
                return;
              }
              List<SqliteValue> key =
                  side.changeLog().keyAt(seq, RowReader.keyArity(table.schema()));
              long hash = table.keys().keyHash(canonical);
              StoredRow row = table.find(key);
              RowImage image =
                  row == null
                      ? new RowImage(table.schema().shape(), key, List.of(), true, false, hash)
                      : table.image(row, hash);

              rows++;
              transaction.conflict(
                  new Conflict(
                      image,
                      self,
                      theirs.writers().primary(),
                      theirs.position(),
                      Conflict.Reason.ROLLED_BACK));
            });
  }

  /** The rows of the change log stay and name no table: their numbers are never used again. */
  private void cancel(long sent, long position) throws SQLException {
    WriteSide side = file.sides().write();
    for (String sql :
        List.of(
            "UPDATE main.__marmot_change_log SET tbl=%d WHERE seq>%d "
                .formatted(Hooks.NO_TABLE, sent),
            "INSERT OR REPLACE INTO main.__marmot_meta VALUES('%s','1'),('%s','%d')"
                .formatted(Adoption.MUST_INSTALL, Adoption.ROLLBACK, position))) {
      Statements.execute(side.connection(), sql);
    }
    side.logWasCut();
  }

  /** Marks the unsent rows as resent. */
  void weaken() {
    file.sides().watch().run("keep unsent commits", this::weakenNow);
  }

  private void weakenNow() throws SQLException {
    try (ApplyTransaction transaction = file.begin()) {
      WriteSide side = file.sides().write();
      Statements.execute(
          side.connection(),
          "UPDATE main.__marmot_change_log SET tbl=%1$d+abs(tbl)%%%1$d WHERE seq>%2$d AND tbl<>%3$d AND tbl<%1$d"
              .formatted(
                  HookSql.RESENT, file.sides().memory().state().newestOwnSeq(), Hooks.NO_TABLE));
      side.logWasCut();
      transaction.commit();
    }
  }
}
