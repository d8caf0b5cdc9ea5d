package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.Outlook;
import dev.marmot.sqlite.Outlook.OpenTransactions;
import dev.marmot.sqlite.db.ApplicationTransactions;
import dev.marmot.sqlite.db.Query;
import dev.marmot.sqlite.db.SqliteReplicationException;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.db.WriteTurn;
import dev.marmot.sqlite.kept.KeptRows;
import dev.marmot.sqlite.table.TableSet;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the write connection knows between transactions. Confined to the applier thread. */
final class FileOutlook implements Outlook {
  private final Query dataVersion;
  private final Connection connection;
  private final KeptRows kept;
  private final Supplier<Optional<MergePhase>> phase;
  private final Supplier<TableSet<TableWriter>> tables;
  private final ApplicationTransactions application;
  private @Nullable WriteTurn turn;

  FileOutlook(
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

  @Override
  public long otherCommits() {
    try {
      return dataVersion.number(0);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("look for commits", e);
    }
  }

  @Override
  public boolean keepsAside() {
    return kept.keepsAway();
  }

  @Override
  public Optional<MergePhase> mirrorPhase() {
    return phase.get();
  }

  @Override
  public boolean remembersMoves(int origin) {
    return kept.moved().any(origin);
  }

  @Override
  public boolean hasUniqueIndexes(String table) {
    return tables.get().hasUniqueIndexes(table);
  }

  @Override
  public boolean applicationReads() {
    return application.anyReading();
  }

  @Override
  public void awaitTurn(boolean migrating, BooleanSupplier urgent) {
    if (turn == null) {
      turn = application.turn(migrating);
    }
    application.applyIn(turn.await(urgent) ? turn : null);
  }

  @Override
  public void endTurn(boolean yielded) {
    application.checkBeforeCommit(() -> {});
    application.applyIn(null);
    if (!yielded) {
      turn = null;
    }
  }

  @Override
  public OpenTransactions openTransactions() {
    return application.open();
  }

  @Override
  public void checkBeforeCommit(Runnable check) {
    application.checkBeforeCommit(check);
  }

  @Override
  public void releaseMemory() {
    try {
      Statements.execute(connection, "PRAGMA shrink_memory");
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("free the page cache", e);
    }
  }
}
