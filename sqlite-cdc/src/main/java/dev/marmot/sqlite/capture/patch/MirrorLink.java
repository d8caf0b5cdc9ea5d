package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.bookkeeping.StoredReferences;
import dev.marmot.sqlite.file.codec.CodecException;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.schema.NameIds;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A store's access to its node's mirror and outbox, which come and go. After a failure a row counts
 * as not known, a decision fails the transaction, and the mirror's keeper finds the {@link
 * #damage}. Thread-safe.
 */
public final class MirrorLink {
  private final StoreOptions options;
  private final Keeper keeper;
  private final AtomicReference<@Nullable Exception> damage = new AtomicReference<>();

  /** Guards the outbox, whose syncs must not delay readers of the mirror. */
  private final Object outboxLock = new Object();

  private @Nullable Outbox outbox;
  private @Nullable Path file;
  private @Nullable MirrorRows rows;
  private volatile long durableSeq;

  /** What supplies the mirror. Thread-safe. */
  public interface Keeper {
    /** Whether a capture at this position has to wait for a mirror. Must not block. */
    default boolean isAwaitedAt(long position) {
      return false;
    }

    /**
     * Brings a mirror that lags to a position of the file, or throws. Needs none of the store's
     * locks.
     */
    default void catchUp(long position) {}

    /** Catches up now if that would take long. Call without holding a lock of the store. */
    default void shortenLag() {}

    /** The ordered row under a key, as far as it is known without a mirror. */
    default @Nullable RowImage logged(long keyHash) {
      return null;
    }
  }

  /** For a store without a mirror. */
  public MirrorLink(StoreOptions options) {
    this(options, new Keeper() {});
  }

  public MirrorLink(StoreOptions options, Keeper keeper) {
    this.options = options;
    this.keeper = keeper;
  }

  /** The mirror is this file from now on. Call {@link #detach} before the next one. */
  public void attach(Path mirror, Path sent) throws IOException {
    damage.set(null);
    try {
      synchronized (outboxLock) {
        outbox = Outbox.open(sent);
      }
      synchronized (this) {
        rows = MirrorRows.open(mirror, options);
        file = mirror;
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the mirror " + mirror, e);
    }
  }

  /** Closes both files. */
  public void detach() {
    synchronized (outboxLock) {
      synchronized (this) {
        Outbox sent = outbox;
        MirrorRows reader = rows;
        try (sent;
            reader) {
          outbox = null;
          rows = null;
          file = null;
        } catch (SQLException e) {
          damaged(e);
        }
      }
    }
  }

  /** Empty without a sound mirror. */
  public synchronized Optional<Path> file() {
    return Optional.ofNullable(file).filter(_ -> damage.get() == null);
  }

  /** The first failure since {@link #attach}. */
  public Optional<Exception> damage() {
    return Optional.ofNullable(damage.get());
  }

  /** The mirror is not read any more. */
  public void damaged(Exception why) {
    damage.compareAndSet(null, why);
  }

  /** The application's file keeps this state through a power loss. */
  public void durable(ReplicaState state) {
    durableSeq = state.newestOwnSeq();
  }

  boolean isAwaitedAt(long position) {
    return keeper.isAwaitedAt(position);
  }

  /** See {@link Keeper#shortenLag}. */
  public void shortenLag() {
    keeper.shortenLag();
  }

  /** See {@link MirrorRows#beforeImage}. The read transaction lasts until {@link #release}. */
  @Nullable RowImage find(long table, RowImage key, long position) {
    keeper.catchUp(position);
    RowImage found;
    synchronized (this) {
      MirrorRows reader = rows;
      found = reader == null ? null : unlessDamaged(() -> reader.beforeImage(table, key, position));
    }
    return found == null ? keeper.logged(key.keyHash()) : found;
  }

  /** The {@linkplain MirrorRows#beforeImage before-images} that the mirror has of these keys. */
  public List<RowImage> beforeImages(List<RowImage> keys, long position) {
    try (MirrorRows reader = openReader(position)) {
      List<RowImage> found = new ArrayList<>();
      for (RowImage key : keys) {
        RowImage row =
            reader == null ? null : reader.beforeImage(NameIds.table(key.shape()), key, position);
        if (row != null) {
          found.add(row);
        }
      }
      return found;
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the mirror", e);
    }
  }

  /** See {@link MirrorRows#find}, for a {@link #reader}. */
  public @Nullable RowImage find(MirrorRows reader, long table, RowImage key, long position) {
    return unlessDamaged(() -> reader.find(table, key, position));
  }

  private interface Lookup {
    @Nullable RowImage find() throws SQLException;
  }

  private @Nullable RowImage unlessDamaged(Lookup lookup) {
    try {
      return damage.get() == null ? lookup.find() : null;
    } catch (SQLException | RuntimeException e) {
      damaged(e);
      return null;
    }
  }

  /** The read transaction lasts until {@link #release}. A failure counts as {@link #damage}. */
  public Decision decision(long position, long number, Scratch scratch) throws SQLException {
    keeper.catchUp(position);
    return storedDecision(position, number, scratch);
  }

  private synchronized Decision storedDecision(long position, long number, Scratch scratch)
      throws SQLException {
    try {
      if (rows == null || damage.get() != null || !rows.covers(position)) {
        throw new SQLException("the mirror lacks position " + position, damage.get());
      }
      return rows.decisions().find(position, number, scratch);
    } catch (SQLException | RuntimeException e) {
      damaged(e);
      throw e;
    }
  }

  synchronized void release() {
    try {
      if (rows != null) {
        rows.release();
      }
    } catch (SQLException e) {
      damaged(e);
    }
  }

  /** A read transaction for long work, which the caller closes; null without that position. */
  public @Nullable MirrorRows reader(long position) throws SQLException {
    keeper.catchUp(position);
    return openReader(position);
  }

  private synchronized @Nullable MirrorRows openReader(long position) throws SQLException {
    MirrorRows reader = null;
    try {
      reader = file == null || damage.get() != null ? null : MirrorRows.open(file, options);
      if (reader != null && reader.covers(position)) {
        return reader;
      }
    } catch (SQLException | RuntimeException e) {
      damaged(e);
    }
    if (reader != null) {
      reader.close();
    }
    return null;
  }

  /** Call before a change set is sent. */
  public void sending(long afterSeq, CapturedChanges changes) {
    store(afterSeq, changes.maxSeq(), changes.base(), changes.rows());
  }

  /** Adds a change set of this file from the order log, unless the outbox has it. */
  public void ordered(long afterSeq, long maxSeq, long base, List<RowImage> images) {
    if (!forEachSent(afterSeq, maxSeq, (row, position, seq) -> {})) {
      store(afterSeq, maxSeq, base, images);
    }
  }

  private void store(long afterSeq, long maxSeq, long base, List<RowImage> images) {
    synchronized (outboxLock) {
      try {
        if (outbox != null) {
          outbox.add(afterSeq, maxSeq, base, images, durableSeq);
        }
      } catch (SQLException e) {
        damaged(e);
      }
    }
  }

  /** Visits the large values that the outbox and the mirror name. */
  public void forEachLargeValue(Consumer<String> visitor) {
    try {
      synchronized (outboxLock) {
        if (outbox != null) {
          outbox.forEachLargeValue(visitor);
        }
      }
      Optional<Path> mirror = file();
      if (mirror.isPresent()) {
        try (Connection reader =
            new DatabaseFile(mirror.get(), Duration.ofSeconds(5)).connectReadOnly()) {
          Statements.execute(reader, "BEGIN");
          StoredReferences.forEach(reader, visitor);
        }
      }
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the mirror", e);
    }
  }

  /** See {@link Outbox#forEach}. */
  boolean forEachSent(long after, long upTo, Outbox.Visitor visitor) {
    synchronized (outboxLock) {
      try {
        return outbox != null && outbox.forEach(after, upTo, visitor);
      } catch (SQLException | CodecException e) {
        damaged(e);
        return false;
      }
    }
  }
}
