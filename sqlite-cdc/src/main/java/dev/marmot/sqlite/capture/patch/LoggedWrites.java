package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * What the change log of a copy says about the ordered rows under its pending keys, without a
 * mirror. Confined to the thread of the copy's connection.
 */
public final class LoggedWrites implements AutoCloseable {
  private final LogView view;
  private final MergePolicy policy;
  private final StoreOptions options;
  private final long applied;
  private final PendingVersions versions;

  /** Reads the whole change log. */
  public LoggedWrites(LogView view, ReplicaState state, MergePolicy policy, StoreOptions options)
      throws SQLException {
    this.view = view;
    this.policy = policy;
    this.options = options;
    this.applied = state.newestOwnSeq();
    MirrorLink none = new MirrorLink(options);
    long seen = Math.max(applied, state.newestSeenOwnSeq());
    this.versions = new PendingVersions(applied, seen, options.historyBytes(), () -> none);
    versions.ordered(applied, seen);
    versions.scan(view, Long.MAX_VALUE, policy);
  }

  private @Nullable KeyHistory history(RowImage row) throws SQLException {
    return versions.get(versions.table(view, view.number(row.table())), row.keyHash());
  }

  /** Whether the first pending write of the key is an insert that cannot have replaced a row. */
  public boolean isCreated(RowImage key) throws SQLException {
    KeyHistory history = history(key);
    return history != null && history.sentUpTo(applied) != null;
  }

  /** The local row less its pending increments; a tombstone if it was deleted or inserted. */
  public RowImage estimate(RowImage local) throws SQLException {
    KeyHistory history = history(local);
    if (history == null) {
      return local;
    }
    if (history.insertsAfter(applied) || history.reinsertsAfter(applied)) {
      return local.keyOnly();
    }
    RowImage before =
        history.withoutIncrements(local, applied, versions.inheritedCutUpTo(), policy, options);
    return before == null ? local : before;
  }

  @Override
  public void close() {
    versions.restart();
  }
}
