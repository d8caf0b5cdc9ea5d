package dev.marmot.sqlite.apply.snapshot;

import dev.marmot.sqlite.MergePhase;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.capture.patch.BeforeImages;
import dev.marmot.sqlite.capture.patch.MirrorLink;
import dev.marmot.sqlite.capture.patch.MirrorRows;
import dev.marmot.sqlite.capture.patch.StoredPhase;
import dev.marmot.sqlite.capture.patch.TableFit;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What the mirror has under the pending keys of a copy. Confined to one thread. */
final class OrderedRows implements AutoCloseable {
  private final MirrorLink mirror;
  private final long position;
  private final boolean merges;
  private final FileSchema schema;
  private final @Nullable MirrorRows rows;
  private final Map<Long, TableFit> fits = new HashMap<>();

  /**
   * Call under the lock of the before-images, in the read transaction that is copied.
   *
   * @param merges whether a mirror decides at the position, and is to be read
   */
  OrderedRows(BeforeImages images, Connection source, boolean merges) throws SQLException {
    mirror = images.mirror();
    position = Bookkeeping.load(source).position();
    schema = SchemaMemory.load(source).map(KnownFile::schema).orElse(FileSchema.EMPTY);
    this.merges = merges;
    rows = merges ? mirror.reader(position) : null;
  }

  /** Gives the copy the mirror's history up to its position. */
  void copyHistory(Connection copy) throws SQLException {
    MergePhase phase = StoredPhase.load(copy);
    if (!merges || !phase.isDecided()) {
      CarriedHistory.keepOwn(copy);
    } else if (rows != null && rows.phase().decidedSince() == phase.decidedSince()) {
      rows.copyHistory(copy, position);
    } else {
      throw new SqliteReplicationException(
          "cannot copy the file: no mirror has its history up to position %d; try again"
              .formatted(position),
          null);
    }
  }

  /** The row or a tombstone; null if it is not known. */
  @Nullable RowImage find(TableSchema table, RowImage key) {
    return rows == null ? null : fitted(key, mirror.find(rows, table.identity(), key, position));
  }

  /** An ordered row in the columns that the copy has for its key; null if it does not fit. */
  @Nullable RowImage fitted(RowImage key, @Nullable RowImage row) {
    MigratedTable declared = schema.tables().get(NameIds.table(key.shape()));
    return declared == null
        ? null
        : fits.computeIfAbsent(declared.id(), id -> new TableFit(key.shape(), declared)).apply(row);
  }

  @Override
  public void close() throws SQLException {
    if (rows != null) {
      rows.close();
    }
  }
}
