package dev.marmot.sqlite.mirror.storage;

import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.apply.backup.BackupSettings;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.IdentifiedTables;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Reads the feed from a mirror, without being in its way. Confined to one thread. */
public final class MirrorReader implements AutoCloseable {
  private static final int BATCH_BYTES = 256 << 10;
  private static final String PIECES =
      "SELECT start,piece FROM __marmot__feed WHERE position>?1 AND position<=?2 AND +start>?3 ORDER BY position,start";

  private final Connection connection;
  private final StoreOptions options;

  /** All up to it was read. */
  private long position;

  /** Where the last piece began that was read, if more of its position follow; else -1. */
  private long inside = -1;

  /** A reader of what comes after a position. */
  public MirrorReader(Path file, StoreOptions options, long position) {
    try {
      this.connection = OrderedCopy.connect(file);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the mirror " + file, e);
    }
    this.options = options;
    this.position = position;
  }

  /** Up to where everything was read; positions at which nothing changed count, too. */
  public long position() {
    return position;
  }

  /** Whether the last piece that was read ended its position. */
  public boolean isBetweenPositions() {
    return inside < 0;
  }

  /**
   * The next pieces; none when there are none yet. They may end in the middle of a position.
   *
   * @throws FeedGapException when they are not kept any more
   */
  public List<FeedPiece> next() {
    return read(
        () -> {
          SpoolSpan span = Spool.span(connection);
          if (position < span.oldest()) {
            throw new FeedGapException(
                position, "this node keeps only what came after " + span.oldest());
          }
          List<FeedPiece> pieces = new ArrayList<>();
          long[] bytes = {0};
          try (Query query = new Query(connection, PIECES)) {
            query
                .bind(1, position)
                .bind(2, span.newest())
                .bind(3, inside)
                .whileTrue(
                    row -> {
                      FeedPiece piece = Spool.parse(row.bytes(1));
                      pieces.add(piece);
                      inside = piece.getLast() ? -1 : row.number(0);
                      position = piece.getLast() ? piece.getPosition() : position;
                      bytes[0] += piece.getSerializedSize();
                      return bytes[0] < BATCH_BYTES;
                    });
          }
          if (bytes[0] < BATCH_BYTES) {
            position = Math.max(position, span.newest());
          }
          return pieces;
        });
  }

  /** As of the mirror's position. */
  public BackupSettings settings() {
    return read(() -> BackupSettings.ofReplica(connection));
  }

  /**
   * Tells the schema and all rows, as they are at one position, and goes on behind it.
   *
   * @param wanted tables whose rows are read, by name
   * @return false, and nothing is told, while the mirror is between a schema change and its rows
   */
  public boolean snapshot(Predicate<String> wanted, Consumer<FeedPiece> pieces) {
    return read(
        () -> {
          long at = Spool.span(connection).newest();
          if (Statements.number(
                  connection, "SELECT count(*) FROM __marmot__feed WHERE position>" + at)
              > 0) {
            return false;
          }
          PieceCutter cutter =
              new PieceCutter(at, 0, options.clock().millis(), options.maxRowBytes(), pieces);
          FileSchema known = SchemaMemory.load(connection).orElseThrow().schema();
          DatabaseSchema schema =
              IdentifiedTables.of(options.schemaReader().read(connection), known);
          cutter.schema(List.of(), FileSchema.EMPTY, known);
          for (TableSchema table :
              schema.all().stream().sorted(Comparator.comparing(TableSchema::name)).toList()) {
            if (wanted.test(table.name())) {
              scan(table, new CanonicalKey(table, schema.encoding()), cutter);
            }
          }
          cutter.end();
          position = at;
          inside = -1;
          return true;
        });
  }

  private void scan(TableSchema table, CanonicalKey keys, PieceCutter cutter) throws SQLException {
    TableShape shape = table.shape();
    try (RowReader reader = new RowReader(connection, table, options.largeValues());
        Query all = new Query(connection, reader.selectAll())) {
      all.forEach(
          row -> {
            StoredRow stored = reader.read(row);
            if (!stored.key().contains(SqliteValue.Null.NULL)) { // else it does not replicate
              RowImage image = stored.image(shape, keys.keyHash(keys.encode(stored.key())));
              cutter.add(new RowChange('r', image.keyOnly(), image));
            }
          });
    }
  }

  private <T> T read(Waiting.Action<T> action) {
    try {
      Statements.execute(connection, "BEGIN");
      try {
        return action.run();
      } finally {
        Statements.execute(connection, "ROLLBACK");
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the feed", e);
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("close a reader of the feed", e);
    }
  }
}
