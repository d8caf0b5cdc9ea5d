package dev.marmot.sqlite.file.db;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import org.sqlite.SQLiteConfig;

/** The way to a database file that nobody writes to: it is read without locks. Pure functions. */
public final class ImmutableFile {
  private ImmutableFile() {}

  public static Connection connect(Path path) throws SQLException {
    NativeLibrary.load();
    SQLiteConfig config = DatabaseFile.settings();
    config.setReadOnly(true);
    return Extensions.loadInto(config.createConnection("jdbc:sqlite:" + uri(path)));
  }

  /** What ATTACH takes. */
  public static String uri(Path path) {
    return "file:" + path.toUri().getRawPath() + "?immutable=1";
  }
}
