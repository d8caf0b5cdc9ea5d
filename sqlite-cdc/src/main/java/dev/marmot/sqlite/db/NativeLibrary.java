package dev.marmot.sqlite.db;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.sqlite.SQLiteJDBCLoader;

/**
 * Loads SQLite itself. The driver would unpack it into the common temporary directory, where a
 * process that is killed leaves it for ever, and where processes that start together delete each
 * other's. Thread-safe.
 */
final class NativeLibrary {
  private static final String DIRECTORY = "org.sqlite.tmpdir";
  private static boolean loaded;

  private NativeLibrary() {}

  /** Does nothing where somebody has chosen a directory for it. */
  static synchronized void load() {
    if (loaded || System.getProperty(DIRECTORY) != null) {
      return;
    }
    try {
      Path own = Files.createTempDirectory("marmot-sqlite-");
      System.setProperty(DIRECTORY, own.toString());
      try {
        loaded = SQLiteJDBCLoader.initialize();
      } finally {
        System.clearProperty(DIRECTORY);
        delete(own);
      }
    } catch (Exception e) {
      throw new DatabaseFileException(
          "cannot load SQLite: %s; it needs a temporary directory in which programs may run"
              .formatted(e),
          e);
    }
  }

  private static void delete(Path directory) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        Files.delete(file);
      }
    }
    Files.delete(directory);
  }
}
