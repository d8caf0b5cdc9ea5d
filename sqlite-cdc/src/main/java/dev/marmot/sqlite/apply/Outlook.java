package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.OpenTransactions;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.WriteTurn;
import dev.marmot.sqlite.file.kept.KeptRows;
import dev.marmot.sqlite.file.table.TableSet;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the applier sees of the file between two transactions, without taking a lock. Belongs to the
 * applier thread; cheap.
 */
public final class Outlook {
  private final Query dataVersion;
  private final Connection connection;
  private final KeptRows kept;
  private final Supplier<Optional<MergePhase>> phase;
  private final Supplier<TableSet<TableWriter>> tables;
  private final ApplicationTransactions application;
  private @Nullable WriteTurn turn;

  Outlook(
      Connection connection,
      KeptRows kept,
      Supplier<TableSet<TableWriter>> tables,
      Supplier<Optional<MergePhase>> phase)
      throws SQLException {
    this.phase = phase;
    this.dataVersion = new Query(connection, "PRAGMA main.data_version");
    this.connection = connection;
    this.kept = kept;
    this.tables = tables;
    this.application = ApplicationTransactions.of(connection);
  }

  /** A number that changes when somebody commits other than by {@code ReplicaStore.begin}. */
  public long otherCommits() {
    try {
      return dataVersion.number(0);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("look for commits", e);
    }
  }

  /** Whether images may have been kept away from pending rows: parked, hidden or skipped. */
  public boolean keepsAside() {
    return kept.keepsAway();
  }

  /** Empty unless a mirror decides. */
  public Optional<MergePhase> mirrorPhase() {
    return phase.get();
  }

  /** Whether rows of this origin may have moved that it does not know of yet. */
  public boolean remembersMoves(int origin) {
    return kept.moved().any(origin);
  }

  /**
   * Whether rows of a table can collide on a secondary UNIQUE index, by the schema of the last
   * transaction.
   */
  public boolean hasUniqueIndexes(String table) {
    return tables.get().hasUniqueIndexes(table);
  }

  /** Whether a commit now could fail a transaction of the application. May take 10 ms. */
  public boolean applicationReads() {
    return application.anyReading();
  }

  /**
   * Waits until the application is between transactions, for a minute at most. Until {@link
   * #endTurn}, a commit throws {@code WriteYieldedException} if it has begun another one.
   *
   * @param migrating whether the application may be running a migration
   * @param urgent whether to stop waiting and write regardless
   */
  public void awaitTurn(boolean migrating, BooleanSupplier urgent) {
    if (turn == null) {
      turn = application.turn(migrating);
    }
    application.applyIn(turn.await(urgent) ? turn : null);
  }

  /**
   * The writes after {@link #awaitTurn} are over.
   *
   * @param yielded they will be repeated, and the time that was waited counts on
   */
  public void endTurn(boolean yielded) {
    application.checkBeforeCommit(() -> {});
    application.applyIn(null);
    if (!yielded) {
      turn = null;
    }
  }

  /** Takes microseconds; may also be asked with the write lock held. */
  public OpenTransactions openTransactions() {
    return application.open();
  }

  /**
   * Until {@link #endTurn}, the check runs just before each commit and may throw {@code
   * WriteYieldedException}.
   */
  public void checkBeforeCommit(Runnable check) {
    application.checkBeforeCommit(check);
  }

  /** Frees the pages that earlier transactions have left in the cache. */
  public void releaseMemory() {
    try {
      Statements.execute(connection, "PRAGMA shrink_memory");
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("free the page cache", e);
    }
  }
}
