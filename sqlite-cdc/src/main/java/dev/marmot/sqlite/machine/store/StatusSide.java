package dev.marmot.sqlite.machine.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.capture.Resend;
import dev.marmot.sqlite.capture.watch.FileWatch;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.KnownSchema;
import dev.marmot.sqlite.file.content.DatabaseDigest;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The connection for questions about the file, and for the small things that are written outside
 * capture and apply. Thread-safe: one question at a time.
 */
final class StatusSide implements AutoCloseable {
  private static final long MOST_COUNTED = 5_000;

  private final Object lock = new Object();

  @GuardedBy("lock")
  private final Connection connection;

  private final KnownSchema schema;

  private final FileWatch watch;
  private final KeylessRows keyless = new KeylessRows();
  private final UnsupportedWrites unsupported = new UnsupportedWrites();

  StatusSide(Connection connection, SchemaReader reader, FileWatch watch) {
    this.connection = connection;
    this.watch = watch;
    this.schema = new KnownSchema(reader);
  }

  /** Asks something; {@code what} completes "cannot ..." when it fails. */
  <T> T read(String what, Read<T> read) {
    synchronized (lock) {
      Connection locked = connection;
      return watch.use(what, () -> read.from(locked));
    }
  }

  /** The same for a question about tables. */
  <T> T withSchema(String what, TableRead<T> read) {
    return read(what, in -> read.from(in, schema.read(in)));
  }

  /** The same for a question whose answers go elsewhere. */
  void walk(String what, Walk walk) {
    var unused =
        read(
            what,
            from -> {
              walk.over(from);
              return true;
            });
  }

  /** Exact as long as there are few: many take long to count, and nobody wants to know exactly. */
  long pendingChanges(long applied) {
    return read(
        "count the change log",
        from -> {
          long newest = ChangeLog.newest(from);
          if (newest <= applied || newest - applied > MOST_COUNTED) {
            return Math.max(0, newest - applied);
          }
          try (Query query =
              new Query(from, "SELECT count(*) FROM main.__marmot_change_log WHERE seq>?1")) {
            return query.bind(1, applied).number(0);
          }
        });
  }

  Optional<String> meta(String key) {
    return read(
        "read " + key,
        from -> {
          try (Query query = new Query(from, "SELECT value FROM main.__marmot_meta WHERE key=?1")) {
            List<String> found = new ArrayList<>(1);
            query.bind(1, key).forEach(row -> found.add(row.text(0)));
            return found.stream().findFirst();
          }
        });
  }

  StoreFacts facts(ReplicaState state) {
    boolean mustInstall = meta(Adoption.MUST_INSTALL).isPresent();
    long newest = read("read the change log", ChangeLog::newest);
    return new StoreFacts(state.file(), state.position(), newest, mustInstall);
  }

  /** Waits for the application's lock as long as it takes. */
  void meta(String key, String value) {
    walk(
        "save " + key,
        in -> {
          try (Query query =
              new Query(in, "INSERT OR REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
            Waiting.untilUnlocked(() -> query.bind(1, key).bind(2, value).update(), "save " + key);
          }
        });
  }

  /** Logs some keys as if the application had updated their rows, and others as a repair does. */
  void send(List<RowImage> updated, List<RowImage> repaired) {
    var unused =
        read(
            "log written rows",
            in ->
                Waiting.immediately(
                    in,
                    "log written rows",
                    () ->
                        Resend.logUpdates(in, schema.read(in), updated)
                            + Resend.log(in, schema.read(in), repaired, true)));
  }

  int resend(List<RowImage> rows, boolean repair) {
    return read(
        "send rows again",
        in ->
            Waiting.immediately(
                in, "send rows again", () -> Resend.log(in, schema.read(in), rows, repair)));
  }

  /** See {@link KeylessRows#find}. */
  List<String> keylessRows(Map<String, Long> met) {
    return withSchema("look for rows without a key", (in, tables) -> keyless.find(in, tables, met));
  }

  /** See {@link UnsupportedWrites}. */
  Map<String, Long> readUnsupported() {
    return withSchema("read the tables that do not replicate", unsupported::look);
  }

  Map<String, Long> lastUnsupported() {
    return unsupported.digests();
  }

  Map<String, String> digests() {
    return read(
        "read the tables",
        from -> {
          try (Statement statement = from.createStatement()) {
            statement.execute("BEGIN");
            try {
              return DatabaseDigest.of(from, schema.read(from));
            } finally {
              statement.execute("ROLLBACK");
            }
          }
        });
  }

  Charset charset() {
    return read(
        "read the encoding",
        from ->
            switch (Statements.text(from, "PRAGMA main.encoding").orElse("")) {
              case "UTF-16le" -> StandardCharsets.UTF_16LE;
              case "UTF-16be" -> StandardCharsets.UTF_16BE;
              default -> StandardCharsets.UTF_8;
            });
  }

  /** What the operator should know of tables and held rows. */
  List<String> warnings() {
    return read("read the warnings", from -> Warnings.of(from, schema.read(from)));
  }

  @Override
  public void close() throws SQLException {
    synchronized (lock) {
      connection.close();
    }
  }

  interface Walk {
    void over(Connection connection) throws SQLException;
  }

  interface TableRead<T> {
    T from(Connection connection, DatabaseSchema schema) throws SQLException;
  }

  interface Read<T> {
    T from(Connection connection) throws SQLException;
  }
}
