package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.hooks.KeyBlocks;
import dev.marmot.sqlite.keys.KeyOwner;
import dev.marmot.sqlite.keys.KeyReservation;
import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The runs of format 2, until the cluster switches to key blocks for all tables. Confined to the
 * applier thread.
 */
final class RunKeys implements KeyAllocator {
  private final Connection connection;
  private final KeyOwner owner;
  private final CountedTables counted;
  private final KeyBlocks blocks;
  private @Nullable KeyReservation keys;

  RunKeys(
      Connection connection,
      KeyOwner owner,
      CountedTables counted,
      KeyBlocks blocks,
      ReplicaState state)
      throws SQLException {
    this.connection = connection;
    this.owner = owner;
    this.counted = counted;
    this.blocks = blocks;
    follow(state.writers());
    if (keys != null) {
      keys.members(state.minEpoch().keySet());
    }
  }

  /** Starts or stops reserving. */
  private void follow(WriterTerm term) throws SQLException {
    boolean reserves = owner.reservesIn(term) && !blocks.areForAll(connection);
    if (reserves && keys == null) {
      keys = new KeyReservation(connection, owner);
      keys.tables(counted.get());
    } else if (!reserves && keys != null) {
      keys.close();
      keys = null;
    }
  }

  @Override
  public void begin() throws SQLException {
    if (keys != null) {
      keys.tables(counted.get());
      keys.observe();
    }
  }

  @Override
  public boolean isDue() throws SQLException {
    return keys != null && !blocks.areForAll(connection) && keys.due();
  }

  @Override
  public boolean isUrgent() throws SQLException {
    return keys != null && keys.scarce();
  }

  @Override
  public void widen() {
    if (keys != null) {
      keys.widen();
    }
  }

  @Override
  public void commit(ReplicaState before, ReplicaState after) throws SQLException {
    follow(after.writers());
    if (keys != null) {
      keys.members(after.minEpoch().keySet());
      keys.reserve();
    }
  }
}
