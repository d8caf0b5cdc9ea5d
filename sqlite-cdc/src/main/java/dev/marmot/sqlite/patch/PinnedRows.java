package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The before-images of keys that become pending now: the rows of the long-running read transaction,
 * and those that Marmot has applied since it began. Guarded by the lock of {@link BeforeImages}.
 */
final class PinnedRows implements PendingVersions.Source {
  private final StoreOptions options;
  private final PendingVersions versions;
  private AppliedRows applied = new AppliedRows();
  private @Nullable SnapshotReader reader;
  private @Nullable DatabaseSchema schema;
  private long cookie;
  private long newestSeq;
  private boolean identified;

  // The last answer of pinned() in the present snapshot.
  private @Nullable TrackedTable lastTable;
  private @Nullable TrackedTable lastPinned;

  PinnedRows(StoreOptions options, PendingVersions versions) {
    this.options = options;
    this.versions = versions;
  }

  /** A connection has read this schema from the committed file. */
  void offer(DatabaseSchema read) {
    schema = read;
  }

  LogView view(SnapshotReader of, long itsCookie) throws SQLException {
    return of.view(itsCookie, schema, options);
  }

  /** The snapshot is this one from now on; it has everything that was applied. */
  void hold(SnapshotReader next, long itsCookie, long itsNewestSeq) {
    leave();
    next.moved();
    reader = next;
    cookie = itsCookie;
    newestSeq = itsNewestSeq;
    identified = true;
    if (!applied.isEmpty()) {
      applied = new AppliedRows();
    }
  }

  /** The same where tables and columns may have exchanged their names. */
  void holdUnidentified(SnapshotReader next, long itsCookie, long itsNewestSeq) {
    hold(next, itsCookie, itsNewestSeq);
    identified = false;
  }

  private void leave() {
    lastTable = null;
    if (reader != null && !identified) {
      reader.forgetSchema();
    }
  }

  /** Whether the snapshot lacks this change log row. */
  boolean isBefore(long seq) {
    return reader != null && newestSeq < seq;
  }

  void release() {
    leave();
    reader = null;
    applied = new AppliedRows();
  }

  void override(AppliedRows rows, long ownSeq) {
    if (ownSeq > newestSeq) {
      release(); // it lacks writes whose keys are settled
    } else if (reader != null && options.keeps(MergeRule.PIN_FOLLOWS_APPLY)) {
      applied.addAll(rows);
    }
  }

  @Override
  public boolean precedes(long seq, TrackedTable table) throws SQLException {
    return (seq > newestSeq || !options.keeps(MergeRule.PIN_BEFORE_FIRST_WRITE))
        && pinned(table) != null;
  }

  @Override
  public boolean liesBetween(long earlier, long later, TrackedTable table) throws SQLException {
    return earlier <= newestSeq
        && precedes(later, table)
        && options.keeps(MergeRule.ROWS_AT_START_ARE_BEFORE_IMAGES);
  }

  /** The table as the snapshot declares it. */
  @SuppressWarnings("ReferenceEquality")
  private @Nullable TrackedTable pinned(TrackedTable table) throws SQLException {
    if (reader == null) {
      return null;
    }
    if (table != lastTable) {
      LogView view = view(reader, cookie);
      TrackedTable pinned = versions.table(view, view.number(table.schema()));
      boolean fits =
          pinned == table
              || (pinned != null
                  && identified
                  && pinned.hasKeysOf(table)
                  && options.keeps(MergeRule.ALTERED_TABLES_MERGE));
      lastPinned = fits ? pinned : null;
      lastTable = table;
    }
    return lastPinned;
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public @Nullable RowImage find(TrackedTable table, RowImage key) throws SQLException {
    TrackedTable pinned = pinned(table);
    if (reader == null || pinned == null || applied.isUnknown(key.keyHash())) {
      return null;
    }
    RowImage written = applied.get(key.keyHash());
    if (written != null) {
      return written.shape().equals(table.shape()) ? written : table.fitted(written);
    }
    RowImage row = reader.find(pinned, key, options.maxRowBytes());
    return row == null || pinned == table ? row : table.fitted(row);
  }
}
