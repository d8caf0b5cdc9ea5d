package dev.marmot.sqlite.mirror.storage;

import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.apply.backup.BackupSettings;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.ValueFiles;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Brings a snapshot to a later position with the pieces of the feed. The file is of no use after a
 * failure. Confined to one thread.
 */
public final class Replay implements AutoCloseable {
  private final OrderedCopy copy;
  private final AwaitedRows awaited;
  private final Path file;
  private final ValueFiles values;
  private Optional<BackupSettings> settings = Optional.empty();

  /** States of search indexes, which hold once all rows of their position are written. */
  private final List<SchemaPart> indexes = new ArrayList<>();

  /**
   * Opens a sealed snapshot, which nobody else uses.
   *
   * @param excluded tables that did not replicate
   */
  public Replay(Path file, TablePatterns excluded) {
    this.file = file;
    this.values = ValueFiles.in(file.resolveSibling(file.getFileName() + ".values"));
    StoreOptions options =
        StoreOptions.defaults("replay")
            .withExcluded(excluded)
            .withValueFiles(values)
            .withSchema(new SchemaPace(Duration.ZERO, SchemaPace.LONGEST_LOCK));
    try {
      Connection connection = OrderedCopy.connect(file);
      try {
        Statements.execute(connection, "PRAGMA main.journal_mode=MEMORY");
        copy = OrderedCopy.on(connection, options);
        Statements.execute(connection, "PRAGMA synchronous=OFF");
        awaited = new AwaitedRows(copy.side());
      } catch (SQLException | RuntimeException e) {
        connection.close();
        throw e;
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("open the snapshot " + file, e);
    }
  }

  /** Does what the next piece says. */
  public void apply(FeedPiece piece) {
    if (piece.hasValue()) {
      values.add(piece.getValue().getPiece());
    }
    Map<Boolean, List<SchemaPart>> parts =
        piece.getSchemaList().stream()
            .collect(Collectors.groupingBy(part -> part.getSearchIndexes().isEmpty()));
    indexes.addAll(parts.getOrDefault(false, List.of()));
    migrate(parts.getOrDefault(true, List.of()), piece);
    inTransaction(piece, tx -> write(tx, piece));
    if (piece.hasBackupSettings()) {
      settings = Optional.of(BackupSettings.parse(piece.getBackupSettings()));
    }
    if (piece.getLast()) {
      putBackUnchanged(piece);
      migrate(List.copyOf(indexes), piece);
      indexes.clear();
      values.clear();
    }
  }

  private void migrate(List<SchemaPart> parts, FeedPiece piece) {
    if (!parts.isEmpty()) {
      putBackUnchanged(piece); // while their tables have the same columns
      long position = piece.getPosition();
      try (PreparedMigration migration =
          copy.store()
              .prepare(
                  Migration.of(new OrderedSchema(parts, piece.getOrigin(), position, position)))) {
        migration.run();
      }
    }
  }

  private void write(ApplyTransaction tx, FeedPiece piece) throws SQLException {
    for (RowChange change : RowChange.of(piece)) {
      tx.keyUsed(change.after(), false);
      awaited.changed(change.after());
      ReplicaRow row = tx.row(change.after());
      if (!change.after().tombstone()) {
        for (ReplicaRow collider : row.colliders()) {
          awaited.remove(collider);
        }
      }
      write(row, piece);
    }
    piece.getUsedKeysMap().forEach(copy.side().keys()::deleted);
  }

  /** A feed of format 5 has no event for a row that gave up its unique value and got it back. */
  private void putBackUnchanged(FeedPiece piece) {
    if (awaited.any()) {
      inTransaction(piece, tx -> awaited.drain(image -> putBack(tx, image, piece)));
    }
  }

  private void putBack(ApplyTransaction tx, RowImage image, FeedPiece piece) {
    ReplicaRow row = tx.row(image);
    if (!row.colliders().isEmpty()) {
      throw cannotRestore(row, piece, "the feed leaves two rows with one unique value");
    }
    write(row, piece);
  }

  private interface Writes {
    void run(ApplyTransaction tx) throws SQLException;
  }

  private void inTransaction(FeedPiece piece, Writes writes) {
    try (ApplyTransaction tx = copy.store().begin()) {
      writes.run(tx);
      tx.commit();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("restore position " + piece.getPosition(), e);
    }
  }

  private static void write(ReplicaRow row, FeedPiece piece) {
    if (row.write() instanceof WriteResult.Refused refused) {
      throw cannotRestore(row, piece, refused.reason());
    }
  }

  private static SqliteReplicationException cannotRestore(
      ReplicaRow row, FeedPiece piece, String reason) {
    return new SqliteReplicationException(
        "cannot restore a row of table %s at position %d: %s; restore to an earlier position"
            .formatted(row.image().table(), piece.getPosition(), reason),
        null);
  }

  @Override
  public void close() {
    try {
      awaited.close();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("close the snapshot " + file, e);
    } finally {
      copy.store().close();
      values.clear();
    }
    settings.ifPresent(newer -> newer.replaceIn(file));
  }
}
