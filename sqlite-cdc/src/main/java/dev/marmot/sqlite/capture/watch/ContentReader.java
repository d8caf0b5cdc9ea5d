package dev.marmot.sqlite.capture.watch;

import dev.marmot.sqlite.capture.watch.Content.Marks;
import dev.marmot.sqlite.file.bookkeeping.SetBackCheck;
import dev.marmot.sqlite.file.db.ImmutableFile;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads what a file itself says. SQLite opens it, so that its locks stay. Confined to one thread at
 * a time.
 */
final class ContentReader implements AutoCloseable {
  private static final String COOKIE = "PRAGMA main.schema_version";

  private final Path database;

  /** Has parsed the schema with this cookie. */
  private @Nullable Connection connection;

  private long cookie;

  ContentReader(Path database) {
    this.database = database;
  }

  /** Parses the whole schema. */
  Content read() throws SQLException {
    close();
    Connection plain = ImmutableFile.connect(database);
    connection = plain;
    // A reader may have kept the newest pages in the write-ahead log: with this flag SQLite does
    // not call it damage that the file is shorter than its first page says.
    Statements.execute(plain, "PRAGMA writable_schema=ON");
    cookie = Statements.number(plain, COOKIE);
    return new Content(cookie, hasOwnTables(plain) ? marks(plain) : Optional.empty());
  }

  /**
   * The same with the schema that was parsed last; empty if that finds no marks. Another file can
   * have other tables in those pages, so only the expected marks prove anything.
   */
  Optional<Content> reread() {
    Connection plain = connection;
    if (plain == null) {
      return Optional.empty();
    }
    try {
      Statements.execute(
          plain, "PRAGMA shrink_memory"); // SQLite expects no change of an immutable file
      return Statements.number(plain, COOKIE) == cookie && hasOwnTables(plain)
          ? marks(plain).map(found -> new Content(cookie, Optional.of(found)))
          : Optional.empty();
    } catch (SQLException e) {
      return Optional.empty(); // a full read reports it
    }
  }

  private static boolean hasOwnTables(Connection plain) throws SQLException {
    return Statements.number(
            plain,
            "SELECT count(*) FROM main.sqlite_schema WHERE name IN ('__marmot_state','__marmot_meta')")
        == 2;
  }

  private static Optional<Marks> marks(Connection plain) throws SQLException {
    try (Query query =
        new Query(
            plain,
            "SELECT file, position, (SELECT value FROM main.__marmot_meta WHERE key='"
                + SetBackCheck.START
                + "') FROM main.__marmot_state WHERE id=0"
                + " AND EXISTS(SELECT 1 FROM main.__marmot_meta)")) {
      Marks[] found = new Marks[1];
      query.forEach(
          row ->
              found[0] = new Marks(row.number(0), row.number(1), row.isNull(2) ? "" : row.text(2)));
      return Optional.ofNullable(found[0]);
    }
  }

  @Override
  public void close() throws SQLException {
    Connection plain = connection;
    connection = null;
    if (plain != null) {
      plain.close();
    }
  }
}
