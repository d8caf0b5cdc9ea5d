package dev.marmot.sqlite.file.db;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteConnection;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;
import org.sqlite.SQLiteOpenMode;

/**
 * The way to the application's file: connections that never create it, and the switch to WAL mode.
 * Thread-safe. Looks at the file's attributes only; SQLite alone opens it.
 */
public final class DatabaseFile {
  static final String MODE_BEFORE = "journal_mode_before";
  public static final String FROM_META = "FROM main.__marmot_meta WHERE key='" + MODE_BEFORE + "'";
  private static final Logger log = LoggerFactory.getLogger(DatabaseFile.class);

  private final Path path;
  private final Duration busyTimeout;
  private final ApplicationTransactions transactions;
  private final RestartGuard guard;

  /**
   * Opens nothing yet.
   *
   * @param busyTimeout how long connections wait for the application's locks
   */
  public DatabaseFile(Path path, Duration busyTimeout) {
    NativeLibrary.load();
    this.path = path.toAbsolutePath();
    this.busyTimeout = busyTimeout;
    this.transactions = new ApplicationTransactions(this.path);
    this.guard = new RestartGuard(this.path);
  }

  public Path path() {
    return path;
  }

  /** Idle unless {@link #useGuardedWal} has started it. */
  public RestartGuard guard() {
    return guard;
  }

  /** A connection for reading and writing. Throws {@link DatabaseFileException}. */
  public Connection connect() {
    return connect(false, true);
  }

  /**
   * A connection that cannot write, and leaves no file behind. Throws {@link
   * DatabaseFileException}.
   */
  public Connection connectReadOnly() {
    return connect(true, true);
  }

  /** For statements that need no schema, which may take long to read and much memory to keep. */
  public Connection connectWithoutSchema() {
    return connect(false, false);
  }

  private Connection connect(boolean readOnly, boolean readsSchema) {
    check();
    SqliteCopies.check(path);
    SQLiteConfig config = settings();
    config.resetOpenMode(SQLiteOpenMode.CREATE);
    config.setOpenMode(SQLiteOpenMode.NOMUTEX); // the driver locks the connection for each call

    if (readOnly) {
      config.setReadOnly(true);
    }
    config.setGetGeneratedKeys(false); // a query after each insert
    config.setBusyTimeout((int) busyTimeout.toMillis());
    // A URI, because the driver takes what follows a question mark in a plain path for settings.
    String uri = "file:" + path.toUri().getRawPath();
    Runnable afterClose = readOnly && walBytes() < 0 ? this::removeEmptyWal : () -> {};
    try {
      Connection opened =
          Extensions.loadInto(
              new FileConnection(uri, config.toProperties(), transactions, guard, afterClose));
      SQLiteConnection connection = (SQLiteConnection) (readsSchema ? checked(opened) : opened);
      // Else the driver tries after each statement to begin a transaction and to commit it.
      connection.getConnectionConfig().setAutoCommit(false);
      return connection;
    } catch (SQLException e) {
      throw explained("open", e);
    }
  }

  /**
   * Marmot's queries add columns to those of a table, which may have the default limit of 2,000.
   * Tables that Marmot creates in the file must stay within that default.
   */
  static SQLiteConfig settings() {
    SQLiteConfig config = new SQLiteConfig();
    config.setPragma(SQLiteConfig.Pragma.LIMIT_COLUMN, Integer.toString(Short.MAX_VALUE));
    return config;
  }

  /** Size of the write-ahead log; -1 if there is none. */
  private long walBytes() {
    try {
      return Files.size(Path.of(path.toRealPath() + "-wal"));
    } catch (IOException e) {
      return -1;
    }
  }

  /**
   * A read-only connection creates the -wal and -shm files of a database in WAL mode, but cannot
   * remove them. Only SQLite knows whether another process uses them by now, and it removes them
   * when the last writable connection closes.
   */
  private void removeEmptyWal() {
    if (walBytes() == 0) {
      try {
        connect().close();
      } catch (SQLException | DatabaseFileException e) {
        log.atDebug().setCause(e).log("empty write-ahead log not removed"); // it is harmless
      }
    }
  }

  /** Opening reads nothing; the first read shows whether it is a database at all. */
  private Connection checked(Connection connection) throws SQLException {
    boolean done = false;
    try {
      Statements.number(connection, "SELECT count(*) FROM main.sqlite_schema");
      Ownership.alignWalFiles(path);
      done = true;
      return connection;
    } finally {
      if (!done) {
        connection.close();
      }
    }
  }

  /**
   * Switches the file to WAL mode unless it is in it, and keeps the earlier mode for the cleanup.
   * Throws {@link DatabaseFileException} where that is impossible.
   *
   * @return the mode before, when this call changed it
   */
  public Optional<String> useWal(Connection connection) {
    try {
      String before = text(connection, "PRAGMA main.journal_mode");
      // First the note, then the switch: after a crash between them the cleanup finds what it
      // needs. A file that was in WAL mode is noted too, because a cleanup leaves it on its way.
      rememberMode(connection, before);
      if (before.equals("wal")) {
        return Optional.empty();
      }
      String after = text(connection, "PRAGMA main.journal_mode=wal");
      if (!after.equals("wal")) {
        throw new DatabaseFileException(
            "cannot switch "
                + path
                + " to WAL mode: it stays in mode "
                + after
                + "; put it on a local file system that supports shared memory");
      }
      // The first read in WAL mode creates the -wal and -shm files.
      Statements.number(connection, "PRAGMA main.schema_version");
      Ownership.alignWalFiles(path);
      log.atInfo()
          .addKeyValue("file", path)
          .addKeyValue("before", before)
          .log("switched to wal mode");
      return Optional.of(before);
    } catch (SQLException e) {
      throw explained("switch to WAL mode", e);
    }
  }

  /**
   * The same, and starts the {@link #guard}, which the caller closes before the connection.
   *
   * @param name of the node
   */
  public void useGuardedWal(Connection connection, String name) throws SQLException {
    if (text(connection, "PRAGMA main.journal_mode").equals("wal")) {
      guard.start(name); // before the first write
      Waiting.untilUnlocked(
          () -> {
            rememberMode(connection, "wal");
            return true;
          },
          "create the bookkeeping tables");
    } else {
      var unused = useWal(connection);
      guard.start(name);
    }
  }

  private static void rememberMode(Connection connection, String mode) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      OwnTable.META.create(connection);
      if (Statements.number(connection, "SELECT count(*) " + FROM_META) == 0) {
        statement.execute(
            "INSERT INTO main.__marmot_meta(key,value) VALUES('%s','%s')"
                .formatted(MODE_BEFORE, mode));
      }
    }
  }

  /** Throws when there is no such file, or no file that can be one. */
  public void check() {
    if (!Files.exists(path)) {
      throw new DatabaseFileException(
          "cannot open "
              + path
              + ": there is no such file; let the application create it, or check the path");
    }
    if (!Files.isRegularFile(path)) {
      throw new DatabaseFileException(
          "cannot open " + path + ": it is not a regular file; give the path of the SQLite file");
    }
  }

  public DatabaseFileException explained(String verb, SQLException e) {
    String start = "cannot " + verb + " " + path + ": ";
    return new DatabaseFileException(start + cause(e), e);
  }

  private static String cause(SQLException e) {
    SQLiteErrorCode code =
        e instanceof SQLiteException sqlite ? sqlite.getResultCode() : SQLiteErrorCode.SQLITE_ERROR;
    return switch (SQLiteErrorCode.getErrorCode(code.code & 0xFF)) {
      case SQLITE_NOTADB ->
          "it is not a SQLite database, or it is encrypted"
              + "; encrypted files cannot be replicated, otherwise check the path";
      case SQLITE_BUSY, SQLITE_LOCKED ->
          "another process has it locked"
              + "; end its transaction, or its PRAGMA locking_mode=EXCLUSIVE, and try again";
      case SQLITE_READONLY, SQLITE_PERM, SQLITE_CANTOPEN ->
          "it cannot be written here (%s); give this user write access to the file and its directory"
              .formatted(message(e));
      case SQLITE_CORRUPT -> "it is damaged (%s); restore it from a backup".formatted(message(e));
      default -> message(e) + "; see the SQLite error code " + code.name();
    };
  }

  private static String message(SQLException e) {
    return String.valueOf(e.getMessage());
  }

  public static String text(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      return rows.next() ? String.valueOf(rows.getString(1)).toLowerCase(Locale.ROOT) : "";
    }
  }
}
