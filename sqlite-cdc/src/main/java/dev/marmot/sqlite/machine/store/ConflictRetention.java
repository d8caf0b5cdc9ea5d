package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.kept.ConflictArchive;
import dev.marmot.sqlite.file.kept.ConflictArchive.Segment;
import dev.marmot.sqlite.file.kept.ConflictEviction;
import dev.marmot.sqlite.file.kept.ConflictEviction.Mark;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.file.kept.ConflictRow;
import dev.marmot.sqlite.file.kept.ConflictTally;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the conflict log within its limits (docs/internals/merging.md#the-conflict-log): evicts
 * noise, moves lost rows to the archive, and deletes archive files only after a warning.
 * Thread-safe.
 */
public final class ConflictRetention {
  private static final Logger log = LoggerFactory.getLogger(ConflictRetention.class);

  /** How long the warning stands before the first file is deleted. */
  static final Duration NOTICE = Duration.ofHours(1);

  private static final int BATCH = 2_000;
  private static final int SEGMENTS = 16;

  private final Supplier<StatusSide> status;
  private final StoreOptions options;
  private final ConflictArchive archive;
  private final LongSupplier maxBytes;
  private final RemovalReview removedRows;
  private final ConflictTally tally = new ConflictTally();
  private @Nullable Instant warnedAt;
  private long withinBytesAt = -1;
  private long evicted;
  private long discarded;
  private volatile Usage usage = Usage.NONE;
  private volatile Optional<String> full = Optional.empty();
  private volatile Optional<String> failure = Optional.empty();

  /**
   * The state of the archive. Immutable.
   *
   * @param evicted entries without a lost row that were removed since the start
   * @param discarded archived entries that were deleted since the start
   */
  public record Usage(
      long entries, long newestId, long bytes, long maxBytes, long evicted, long discarded) {
    static final Usage NONE = new Usage(0, 0, 0, 0, 0, 0);
  }

  ConflictRetention(
      Supplier<StatusSide> status,
      StoreOptions options,
      Path directory,
      LongSupplier maxBytes,
      RemovalReview removedRows) {
    this.removedRows = removedRows;
    this.status = status;
    this.options = options;
    this.archive = new ConflictArchive(directory);
    this.maxBytes = maxBytes;
  }

  /**
   * Removes one batch of entries from a table that is over its limit, and checks the archive's
   * size. A failure becomes a warning and leaves the entries in the table.
   *
   * @param shared whether other nodes have the entries up to an id; they cannot read the archive
   * @return whether a batch was read or removed, so that more may be due
   */
  public synchronized boolean step(LongPredicate shared) {
    if (removedRows.step()) {
      return true;
    }
    try {
      boolean removed = removeBatch(shared);
      rotate();
      failure = Optional.empty();
      return removed;
    } catch (IOException | SQLException e) {
      if (failure.isEmpty()) {
        log.atWarn()
            .addKeyValue("directory", archive.directory())
            .setCause(e)
            .log("cannot archive conflicts; they stay in the database file");
      }
      failure =
          Optional.of(
              "cannot archive conflicts in %s (%s): they stay in the database file, which grows beyond --max-conflicts; free disk space, or move a damaged file away"
                  .formatted(archive.directory(), e));
      return false;
    }
  }

  private boolean removeBatch(LongPredicate shared) throws IOException, SQLException {
    int limit = options.conflictRows().getAsInt();
    List<ConflictRow> rows =
        status.get().read("read the conflict log", in -> ConflictEviction.next(in, limit, BATCH));
    if (rows.isEmpty()) {
      rows = largeExcess();
    }
    return !rows.isEmpty() && remove(rows, shared);
  }

  /** Reads the table only if it has new entries, or was too large. */
  private List<ConflictRow> largeExcess() {
    long newest = status.get().read("read the conflict log", ConflictLog::newest);
    List<ConflictRow> rows =
        newest == withinBytesAt
            ? List.of()
            : status.get().read("read the conflict log", ConflictEviction::nextLarge);
    withinBytesAt = rows.isEmpty() ? newest : -1;
    return rows;
  }

  private boolean remove(List<ConflictRow> rows, LongPredicate shared)
      throws IOException, SQLException {
    var unused = logged();
    ConflictHead last = rows.get(rows.size() - 1).head();
    boolean noise =
        rows.stream().allMatch(it -> ConflictEviction.NOISE.contains(it.head().reason()));
    if (!noise) {
      if (!shared.test(rows.stream().mapToLong(row -> row.head().id()).max().orElseThrow())) {
        return false;
      }
      removedRows.scanAll();
      archive.append(rows, maxBytes.getAsLong() / SEGMENTS);
    }
    boolean removed =
        tryWrite(
            in -> {
              ConflictEviction.delete(in, rows);
              if (noise) {
                Mark.EVICTED.raise(in, last.position());
              }
            });
    evicted += removed && noise ? rows.size() : 0;
    return removed;
  }

  /** False if the write lock is taken: waiting for it would block status requests. */
  private boolean tryWrite(StatusSide.Walk write) {
    return status
        .get()
        .read(
            "trim the conflict log",
            in -> {
              try {
                Statements.execute(in, "BEGIN IMMEDIATE");
                write.over(in);
                Statements.execute(in, "COMMIT");
                return true;
              } catch (SQLException e) {
                if (SqliteError.isBusy(e)) {
                  return false;
                }
                throw e;
              } finally {
                Waiting.undo(in);
              }
            });
  }

  private void rotate() throws IOException, SQLException {
    long limit = maxBytes.getAsLong();
    List<Segment> segments = archive.segments();
    Instant now = options.clock().instant();
    if (segments.size() > 1
        && bytes(segments) > limit
        && warnedAt != null
        && !now.isBefore(warnedAt.plus(NOTICE))) {
      discard(segments.get(0));
      segments = archive.segments();
    }
    long bytes = bytes(segments);
    long entries = segments.stream().mapToLong(Segment::entries).sum();
    long newest = segments.isEmpty() ? 0 : segments.get(segments.size() - 1).nextId() - 1;
    usage = new Usage(entries, newest, bytes, limit, evicted, discarded);
    if (bytes < limit / 4 * 3) {
      warnedAt = null;
      full = Optional.empty();
      return;
    }
    full =
        Optional.of(
            "the conflict archive %s is at %d%% of --max-conflict-archive-mb; beyond 100%% its oldest lost rows are deleted (%d so far). Review them with marmot conflicts --archived, then move old files away or raise the limit"
                .formatted(archive.directory(), 100 * bytes / limit, discarded));
    if (warnedAt == null) {
      warnedAt = now;
      log.atWarn().addKeyValue("detail", full.orElseThrow()).log("conflict archive nearly full");
    }
  }

  private void discard(Segment oldest) throws IOException {
    if (tryWrite(in -> Mark.DISCARDED.raise(in, oldest.highest()))) {
      Files.delete(oldest.file());
      discarded += oldest.entries();
      log.atWarn()
          .addKeyValue("file", oldest.file())
          .addKeyValue("entries", oldest.entries())
          .log("conflict archive full: its oldest lost rows are deleted");
    }
  }

  private static long bytes(List<Segment> segments) {
    return segments.stream().mapToLong(Segment::bytes).sum();
  }

  /** Those of a peer's entries that this node has not archived, evicted or discarded. */
  synchronized List<ConflictHead> notRemoved(List<ConflictHead> heads) {
    long noise = status.get().read("read the conflict log", Mark.EVICTED::read);
    long all = status.get().read("read the conflict log", Mark.DISCARDED::read);
    List<ConflictHead> wanted =
        heads.stream()
            .filter(head -> head.position() > all)
            .filter(
                head -> head.position() > noise || !ConflictEviction.NOISE.contains(head.reason()))
            .toList();
    try {
      return archive.lacking(wanted);
    } catch (IOException | SQLException e) {
      // Reported by step. An entry that is kept twice is better than one that is missed.
      log.atDebug().setCause(e).log("conflict archive not read");
      return wanted;
    }
  }

  synchronized void forEach(long id, boolean newestFirst, Predicate<LoggedConflict> visitor) {
    try {
      archive.forEach(id, newestFirst, visitor);
    } catch (IOException | SQLException e) {
      throw unreadable(e);
    }
  }

  /** Has the bytes of an archived entry's large values ready for its restore. */
  synchronized void unload(long id, Conflict entry) {
    try {
      if (!ValueBytes.exist(entry.losing()) && options.valueFiles().isPresent()) {
        archive.unload(id, options.valueFiles().get());
      }
    } catch (IOException | SQLException e) {
      throw unreadable(e);
    }
  }

  private SqliteReplicationException unreadable(Exception e) {
    return new SqliteReplicationException(
        "cannot read the conflict archive %s: %s; move a damaged file away"
            .formatted(archive.directory(), e.getMessage()),
        e);
  }

  RemovalReview removedRows() {
    return removedRows;
  }

  /** Entries added since the first call, by reason, including those that have left the table. */
  Map<String, Long> logged() {
    return status.get().read("count conflicts", tally::update);
  }

  /** As of the last {@link #step}. */
  Usage usage() {
    return usage;
  }

  /** As of the last {@link #step}. */
  List<String> warnings() {
    return Stream.concat(failure.stream(), full.stream()).toList();
  }
}
