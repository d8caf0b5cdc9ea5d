package dev.marmot.sqlite.feed;

import dev.marmot.sqlite.ApplyTarget;
import dev.marmot.sqlite.FeedStore;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.PreparedMigration;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.db.DatabaseFile;
import dev.marmot.sqlite.db.PageCopy;
import dev.marmot.sqlite.db.PrivateFiles;
import dev.marmot.sqlite.db.SqliteReplicationException;
import dev.marmot.sqlite.db.Statements;
import dev.marmot.sqlite.db.Waiting;
import dev.marmot.sqlite.db.WalSync;
import dev.marmot.sqlite.ddl.apply.AppliedSchema;
import dev.marmot.sqlite.ddl.model.FileSchema;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.table.RowReader.StoredRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.IdentityHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A second copy of the rows, which has exactly what the order log says, with the spool of what
 * changed in it (docs/internals/feed.md#the-mirror). Confined to one thread; others use a {@link
 * MirrorReader}.
 */
public final class Mirror implements FeedStore, AutoCloseable {
  private static final int CACHE_KIB = 16 << 10;
  private static final long WAL_BYTES = 16 << 20;

  private final OrderedCopy copy;
  private final Connection connection;

  private final Spool spool;
  private final WalSync wal;
  private final IdentityHashMap<TableSchema, TableShape> shapes = new IdentityHashMap<>();
  private final IdentityHashMap<TableSchema, Boolean> counted = new IdentityHashMap<>();
  private PieceCutter cutter;

  private Mirror(Path file, Connection connection, StoreOptions options) throws SQLException {
    Statements.execute(connection, "PRAGMA main.journal_mode=WAL");
    Statements.execute(connection, "PRAGMA main.journal_size_limit=" + WAL_BYTES);
    Spool.create(connection);
    this.connection = connection;

    this.copy = OrderedCopy.on(connection, options);
    this.spool = new Spool(connection, options.clock());
    this.wal = new WalSync(Path.of(file + "-wal"));
    this.cutter = new PieceCutter(-1, 0, 0, spool::add);
    Statements.execute(connection, "PRAGMA main.cache_size=-" + CACHE_KIB);
    copy.side().watch(this::changed);
  }

  /**
   * Opens a mirror, or makes one of a sealed snapshot.
   *
   * @param options of the file that it mirrors, in which schema changes replicate
   */
  public static Mirror open(Path file, StoreOptions options) {
    try {
      Connection connection = OrderedCopy.connect(file);
      try {
        return new Mirror(file, connection, options);
      } catch (SQLException | RuntimeException e) {
        connection.close();
        throw e;
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("open the mirror " + file, e);
    }
  }

  /** From now on the spool gets no rows. */
  public void withoutSpool() {
    copy.side().watch(null);
  }

  /** Makes a snapshot of a mirror that another thread is writing. */
  public static SqliteSnapshot snapshot(Path mirror, Path target) throws IOException {
    Files.deleteIfExists(target);
    PageCopy.copy(mirror, PrivateFiles.create(target));
    try (Connection copy = OrderedCopy.connect(target)) {
      var unused =
          DatabaseFile.text(copy, "PRAGMA main.journal_mode=DELETE"); // it is read without locks
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("make a snapshot of the mirror " + mirror, e);
    }
    return SqliteSnapshot.open(target);
  }

  @Override
  public ApplyTarget replica() {
    return copy.store();
  }

  @Override
  public void begin(long position, int origin, long millis) {
    cutter = new PieceCutter(position, origin, millis, spool::add);
  }

  private void changed(
      TableSchema table, RowImage image, @Nullable StoredRow before, @Nullable StoredRow after) {
    TableShape shape = shapes.computeIfAbsent(table, TableSchema::shape);
    RowImage old = before == null ? null : RowChange.image(shape, before, image.keyHash());
    if (after != null) {
      // Another node may send larger rows than this one reads.
      RowImage now = after.whole() ? RowChange.image(shape, after, image.keyHash()) : image.plain();
      if (old == null) {
        cutter.add(new RowChange('c', now.keyOnly(), now));
      } else if (!old.sameContent(now)) {
        cutter.add(new RowChange('u', old, now));
      }
    } else if (old != null) {
      cutter.add(new RowChange('d', old, old.keyOnly()));
    } else if (table.keyKind() == TableSchema.KeyKind.ROWID_ALIAS && isCounted(table)) {
      image.rowid().ifPresent(key -> cutter.used(table.name(), key));
    }
  }

  private boolean isCounted(TableSchema table) {
    return counted.computeIfAbsent(
        table,
        it -> {
          try {
            return Autoincrement.isDeclared(connection, it.name());
          } catch (SQLException e) {
            throw SqliteReplicationException.cannot("read the schema of the mirror", e);
          }
        });
  }

  @Override
  public void end() {
    if (cutter.hasRows() || cutter.hasUsedKeys() || spool.has(cutter.position())) {
      cutter.end();
    }
  }

  @Override
  public PreparedMigration prepare(Migration migration, long millis) {
    OrderedSchema changes = migration.schema();
    shapes.clear();
    counted.clear();
    begin(changes.position(), changes.origin(), millis);
    return copy.store().prepare(migration).reportingTo(applied -> note(changes, applied));
  }

  /** A consumer must be rid of the rows that the new schema refuses before it makes the change. */
  private void note(OrderedSchema changes, AppliedSchema applied) {
    FileSchema before = applied.before().schema();
    FileSchema after = applied.after().schema();
    if (after.version() != before.version()) {
      applied.rows().all().forEach(row -> cutter.add(new RowChange('d', row, row.keyOnly())));
      cutter.schema(changes.changes(), before, after);
    } else {
      cutter.indexes(
          changes.changes().stream().filter(part -> !part.getSearchIndexes().isEmpty()).toList());
    }
  }

  /** Keeps the spool within its limits; returns what it has then. */
  public SpoolSpan trim(long mostBytes, Duration mostAge) {
    return transact(
        "trim the spool of the feed",
        () -> {
          spool.trim(mostBytes, mostAge);
          return Spool.span(connection);
        });
  }

  /** Makes what is committed survive a power loss. */
  public void sync() throws IOException {
    wal.sync();
  }

  private <T> T transact(String what, Waiting.Action<T> action) {
    try {
      return Waiting.immediately(connection, what, action);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(what, e);
    }
  }

  @Override
  public void close() {
    copy.store().close();
  }
}
