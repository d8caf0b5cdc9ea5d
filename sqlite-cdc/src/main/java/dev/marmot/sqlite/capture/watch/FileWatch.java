package dev.marmot.sqlite.capture.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.FileInDoubtException;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.capture.CommitWatch;
import dev.marmot.sqlite.capture.CommitWatch.Commit;
import dev.marmot.sqlite.capture.watch.Content.Judgement;
import dev.marmot.sqlite.capture.watch.Content.Marks;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.SetBackCheck;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.SqliteCopies;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks whether a file that is open is still itself, and remembers for good when it is not.
 * Thread-safe.
 *
 * <p>Each look asks the file system for attributes. Only when somebody wrote to the file itself is
 * it read, without its write-ahead log and without locks.
 */
public final class FileWatch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(FileWatch.class);

  private static final Duration LOCK_WAIT = Duration.ofMillis(250);
  private static final Duration UNWRITTEN = Duration.ofSeconds(2);
  private static final long LOOK_AGAIN_MILLIS = 10;
  private static final int LOOKS = 10;

  private final Path database;
  private final Path wal;
  private final BookkeepingMemory known;
  private final Sight opened;

  /**
   * Sees what the store's other connections see: SQLite does not read again what it has read before
   * and nobody committed since.
   */
  @GuardedBy("this")
  private final Connection connection;

  private final CommitCheck commits;
  private final FileStamps stamps;

  @GuardedBy("this")
  private final ContentReader reader;

  @GuardedBy("this")
  private Sight sight;

  /** The newest that the file itself said; nothing before the first look. */
  @GuardedBy("this")
  private Content content = new Content(0, Optional.empty());

  @GuardedBy("this")
  private boolean judged;

  @GuardedBy("this")
  private long writtenNanos = System.nanoTime();

  /** How often it was looked at since a checkpoint seems to be under way. */
  @GuardedBy("this")
  private int waits;

  @GuardedBy("this")
  private boolean separated;

  private volatile @Nullable FileInDoubtException doubt;
  private volatile boolean retired;

  private FileWatch(Path database, Path wal, BookkeepingMemory known, Connection connection)
      throws IOException, SQLException {
    this.database = database;
    this.wal = wal;
    this.known = known;
    this.reader = new ContentReader(database);
    this.connection = connection;
    this.opened = attributes();
    this.sight = opened;
    this.commits = CommitCheck.open(new DatabaseFile(database, LOCK_WAIT), known);
    try {
      this.stamps = new FileStamps(new DatabaseFile(database, LOCK_WAIT), this::attributes);
    } catch (SQLException | RuntimeException e) {
      commits.close();
      throw e;
    }
  }

  /**
   * Begins with a file that is open, and has Marmot's tables.
   *
   * @param known what these tables say, as the store remembers it
   */
  public static FileWatch open(Path database, BookkeepingMemory known)
      throws IOException, SQLException {
    Connection connection = new DatabaseFile(database, LOCK_WAIT).connect();
    boolean done = false;
    try {
      checkpoint(connection); // the file itself should say whose it is
      Path wal = database.resolveSibling(database.getFileName() + "-wal");
      FileWatch watch = new FileWatch(database, wal, known, connection);
      done = true;
      return watch;
    } finally {
      if (!done) {
        connection.close();
      }
    }
  }

  /** Readers keep it from being complete, and a full disk from being done: there is a next one. */
  private static void checkpoint(Connection connection) {
    try {
      Statements.execute(connection, "PRAGMA main.wal_checkpoint(PASSIVE)");
    } catch (SQLException e) {
      log.atInfo().addKeyValue("reason", SqliteError.reason(e)).log("no checkpoint");
    }
  }

  /** Looks at the file, then does the task; in a look of many only after a commit. */
  public CommitWatch.Listener lookBefore(Runnable task) {
    return whole -> {
      boolean committed = (whole || commits.hasNewCommit()) && look(whole);
      if (committed || whole) {
        task.run();
      }
      boolean applied = commits.takeOwnCommit();
      Commit own = known.state().writers().hasOneWriter() ? Commit.OF_PRIMARY : Commit.OWN;
      return committed ? Commit.OTHER : applied ? own : Commit.NONE;
    };
  }

  /** For the connection through which rows are applied. */
  public OwnCommits ownCommits(Connection write) throws SQLException {
    return new OwnCommits(write, commits, known);
  }

  public Commits commits() {
    return commits.commits();
  }

  /** Empty when it cannot be read at once, or the file is in doubt. */
  public Optional<FileStamp> stamp() {
    return doubt == null && !retired ? stamps.read() : Optional.empty();
  }

  /**
   * Looks now, for whoever asks later; also at what is committed.
   *
   * @param whole also checks a state that has passed the check before
   * @return false when nobody committed since the last look
   */
  private boolean look(boolean whole) {
    try {
      return use("check the file", () -> commits.look(whole));
    } catch (FileInDoubtException | SqliteReplicationException e) {
      log.atDebug().setCause(e).log("file not as expected"); // whoever uses it is told
      return true;
    }
  }

  /**
   * A number that changes with each commit of any connection. Checks the committed state first.
   * Call it without the write lock.
   *
   * @throws FileInDoubtException when the file was restored from an older copy
   */
  public long version() throws SQLException {
    return commits.version();
  }

  /** Throws when the file is in doubt, now or since an earlier look. */
  private void check() {
    Optional<FileInDoubtException> before = doubt();
    if (before.isPresent()) {
      throw before.get();
    }
    Optional<String> found = found();
    if (found.isPresent() && !retired) {
      FileInDoubtException first = doubt(new FileInDoubtException(database + " " + found.get()));
      separate();
      throw first;
    }
  }

  /** What is there now must not be mixed with the write-ahead log of what was there before. */
  private synchronized void separate() {
    if (opened.log().isEmpty() || separated) {
      return;
    }
    separated = true;
    try {
      if (!attributes().file().equals(opened.file())) {
        // The former file may have been moved away, and is whole then.
        checkpoint(connection);
      }
      if (!FormerLog.setAside(database, wal, opened.log().get())) {
        log.atError()
            .addKeyValue("file", database)
            .log(
                "another process has the file open, and sees a mixture of the old and the new"
                    + " content; stop it, and put the right file there once more");
      }
    } catch (IOException e) {
      log.atError().addKeyValue("log", wal).setCause(e).log("the former log is still there");
    }
  }

  /**
   * Does something with the file, unless it is in doubt; notes the doubt that comes up meanwhile.
   *
   * @param what completes "cannot ..." when it fails
   */
  public <T> T use(String what, Use<T> use) {
    check();
    try {
      return use.run();
    } catch (FileInDoubtException e) {
      throw doubt(e);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(what, e);
    } catch (IOException e) {
      throw new SqliteReplicationException("cannot " + what + ": " + FileFaults.advice(e), e);
    }
  }

  /** The same without a result. */
  public void run(String what, Step step) {
    var unused =
        use(
            what,
            () -> {
              step.run();
              return true;
            });
  }

  /** What is done with the file. */
  @FunctionalInterface
  public interface Step {
    void run() throws SQLException, IOException;
  }

  /** The same with a result. */
  @FunctionalInterface
  public interface Use<T> {
    T run() throws SQLException, IOException;
  }

  private synchronized FileInDoubtException doubt(FileInDoubtException found) {
    FileInDoubtException first = doubt;
    if (first == null) {
      doubt = found;
      log.atError().addKeyValue("file", database).log(found.getMessage());
      return found;
    }
    return first;
  }

  /**
   * Looks now, and says whether a checkpoint may write into the file. What is unclear although
   * nobody writes it is no copy under way, but half of a checkpoint, which a reader holds up.
   *
   * @throws FileInDoubtException when it is not itself any more
   */
  public synchronized boolean isSound() {
    check();
    return judged || System.nanoTime() - writtenNanos > UNWRITTEN.toNanos();
  }

  /** Marmot itself is about to delete the file, which is no reason for doubt. */
  public void retire() {
    retired = true;
  }

  /** Why the file is in doubt; empty when it is not. */
  public Optional<FileInDoubtException> doubt() {
    return Optional.ofNullable(doubt)
        .or(
            () ->
                SqliteCopies.fault(database)
                    .map(why -> doubt(new FileInDoubtException("SQLite was loaded twice", why))));
  }

  private synchronized Optional<String> found() {
    try {
      Sight now = attributes();
      Optional<String> gone = now.doubt(opened);
      if (gone.isPresent()) {
        return gone;
      }
      return judged && !now.written(sight) ? Optional.empty() : judge(now);
    } catch (IOException e) {
      throw new SqliteReplicationException("cannot check the file: " + FileFaults.advice(e), e);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("read the version of the schema", e);
    }
  }

  /**
   * Reads the file, and waits a little when a checkpoint seems to be under way: if it is none, this
   * node must not write into what somebody copies there.
   */
  @GuardedBy("this")
  private Optional<String> judge(Sight first) throws SQLException, IOException {
    Sight now = first;
    while (true) {
      if (now.written(sight)) {
        sight = now;
        writtenNanos = System.nanoTime();
      }
      Judgement judgement = judgement(Duration.ofNanos(System.nanoTime() - writtenNanos));
      judged = judgement == Judgement.FOLLOWS;
      waits = judged ? 0 : waits + 1;
      if (judgement == Judgement.FOREIGN) {
        return Optional.of("was overwritten with other content");
      } else if (judged || waits > LOOKS || !pause()) {
        return Optional.empty();
      }
      now = attributes();
    }
  }

  @GuardedBy("this")
  private Judgement judgement(Duration quiet) throws SQLException {
    try {
      Optional<Content> quick = reader.reread().map(this::withoutFormerMarks);
      if (quick.isPresent()
          && quick.get().after(content, committed(), quiet) == Judgement.FOLLOWS) {
        content = quick.get();
        return Judgement.FOLLOWS;
      }
      Content now = withoutFormerMarks(reader.read());
      Judgement judgement = now.after(content, committed(), quiet);
      if (judgement == Judgement.FOLLOWS) {
        content = now;
      }
      return judgement;
    } catch (SQLException e) { // a part of what a checkpoint writes looks damaged
      return SqliteError.isNoDatabase(e) ? Judgement.FOREIGN : Judgement.UNCLEAR;
    }
  }

  /**
   * A reader can keep an adoption in the write-ahead log. The file itself then has its former
   * identity, until a checkpoint brings the new one.
   */
  @GuardedBy("this")
  private Content withoutFormerMarks(Content found) {
    Optional<String> file = found.marks().map(it -> Long.toString(it.file()));
    return content.marks().isEmpty() && file.equals(known.meta(BookkeepingMemory.FORMER_FILE))
        ? new Content(found.schema(), Optional.empty())
        : found;
  }

  /** A checkpoint tells nobody when it ends. Returns false when the thread is to end. */
  private static boolean pause() {
    try {
      TimeUnit.MILLISECONDS.sleep(LOOK_AGAIN_MILLIS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private Sight attributes() throws IOException {
    try {
      BasicFileAttributes now = Files.readAttributes(database, BasicFileAttributes.class);
      return new Sight(
          Optional.ofNullable(now.fileKey()),
          now.size(),
          now.lastModifiedTime().to(TimeUnit.NANOSECONDS),
          log());
    } catch (NoSuchFileException e) {
      return new Sight(Optional.empty(), -1, 0, Optional.empty());
    }
  }

  private Optional<Object> log() throws IOException {
    try {
      return Optional.ofNullable(Files.readAttributes(wal, BasicFileAttributes.class).fileKey());
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  @GuardedBy("this")
  private Content committed() throws SQLException {
    ReplicaState state = known.state();
    String start = known.meta(SetBackCheck.START).orElse("");
    return new Content(
        Statements.number(connection, "PRAGMA main.schema_version"),
        Optional.of(new Marks(state.file(), state.position(), start)));
  }

  /**
   * Lets the file go; does nothing when it is in doubt: SQLite would write into whatever is there
   * now.
   */
  @Override
  public synchronized void close() throws SQLException {
    if (doubt == null) {
      try (commits;
          stamps;
          reader) {
        connection.close();
      }
    }
  }
}
