package dev.marmot.sqlite.capture.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells whether anything has happened to a file, for threads that must not wait. Thread-safe. It
 * has a connection of its own, so no other user of the file holds it up.
 */
final class FileStamps implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(FileStamps.class);

  private final FileWatch.Use<Sight> attributes;

  @GuardedBy("this")
  private final Connection connection;

  @GuardedBy("this")
  private final Query dataVersion;

  FileStamps(DatabaseFile file, FileWatch.Use<Sight> attributes) throws SQLException {
    this.attributes = attributes;
    this.connection = file.connectWithoutSchema();
    try {
      Statements.execute(connection, "PRAGMA busy_timeout=0");
      this.dataVersion = new Query(connection, "PRAGMA main.data_version");
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  synchronized Optional<FileStamp> read() {
    try {
      return Optional.of(new FileStamp(attributes.run(), dataVersion.number(0)));
    } catch (SQLException | IOException e) {
      log.atDebug().setCause(e).log("file stamp not read"); // the caller's next use reports why
      return Optional.empty();
    }
  }

  @Override
  public synchronized void close() throws SQLException {
    connection.close();
  }
}
