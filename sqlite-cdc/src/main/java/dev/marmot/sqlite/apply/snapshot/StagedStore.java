package dev.marmot.sqlite.apply.snapshot;

import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.StoredWriters;
import dev.marmot.sqlite.apply.ApplyTarget;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.Outlook;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.migration.apply.SchemaApplier;
import dev.marmot.sqlite.migration.apply.SchemaTarget;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.OptionalLong;
import java.util.Set;

/** A copy of a file to which the order log is applied. Confined to one thread. */
public final class StagedStore implements ApplyTarget, AutoCloseable {
  private final Connection connection;
  private final WriteSide side;
  private final Hooks hooks;
  private final StoreOptions options;
  private ReplicaState state;

  public StagedStore(
      Connection connection,
      WriteSide side,
      Hooks hooks,
      StoreOptions options,
      ReplicaState state) {
    this.connection = connection;
    this.hooks = hooks;
    this.options = options;
    this.side = side;
    this.state = state;
    side.onlyApply();
  }

  @Override
  public ReplicaState state() {
    return state;
  }

  @Override
  public StoredWriters writers() {
    return Bookkeeping.writers(connection);
  }

  @Override
  public ApplyTransaction begin() {
    ApplyTransaction transaction =
        new ApplyTransaction(side, state, committed -> state = committed);
    transaction.begin();
    return transaction;
  }

  @Override
  public PreparedMigration prepare(Migration migration) {
    try {
      SchemaApplier schema = SchemaApplier.ofCopy(connection, hooks, options);
      return PreparedMigration.prepare(side, schema.to(SchemaTarget.of(migration)), this::begin);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("change the schema of the copy", e);
    }
  }

  @Override
  public boolean hasPendingRows() {
    return false;
  }

  @Override
  public Outlook outlook() {
    return side.outlook();
  }

  @Override
  public OptionalLong heldSchema() {
    return OptionalLong.empty();
  }

  @Override
  public void close() {
    try {
      side.close();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("close the staged copy", e);
    }
  }

  /** Hashes of the keys whose ordered rows the copy lacks; writes remove them. */
  public Set<Long> unknown() {
    return side.merging().leftOut();
  }
}
