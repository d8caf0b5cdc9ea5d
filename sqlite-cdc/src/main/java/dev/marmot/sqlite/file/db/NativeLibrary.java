package dev.marmot.sqlite.file.db;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.sqlite.SQLiteJDBCLoader;
import org.sqlite.util.LibraryLoaderUtil;
import org.sqlite.util.OSInfo;

/**
 * Loads SQLite itself. The driver would unpack it into the common temporary directory, where a
 * process that is killed leaves it for ever, and where processes that start together delete each
 * other's. Thread-safe.
 */
final class NativeLibrary {
  private static final String DIRECTORY = "org.sqlite.tmpdir";
  private static final String UNPACKED = "org.sqlite.lib.path";
  private static boolean loaded;

  private NativeLibrary() {}

  /** Does nothing where somebody has chosen a directory for it. */
  static synchronized void load() {
    if (loaded || System.getProperty(DIRECTORY) != null || System.getProperty(UNPACKED) != null) {
      return;
    }
    try {
      Path own = Files.createTempDirectory("marmot-sqlite-");
      System.setProperty(DIRECTORY, own.toString());
      System.setProperty(UNPACKED, own.toString());
      try {
        unpack(own);
        loaded = SQLiteJDBCLoader.initialize();
      } finally {
        System.clearProperty(DIRECTORY);
        System.clearProperty(UNPACKED);
        delete(own);
      }
    } catch (Exception e) {
      throw new DatabaseFileException(
          "cannot load SQLite: %s; it needs a temporary directory in which programs may run"
              .formatted(e),
          e);
    }
  }

  /** The driver would read its copy again byte by byte. Where it has none, it looks elsewhere. */
  private static void unpack(Path directory) throws IOException {
    String name = LibraryLoaderUtil.getNativeLibName();
    try (InputStream packed =
        SQLiteJDBCLoader.class.getResourceAsStream(
            "/org/sqlite/native/" + system() + "/" + OSInfo.getArchName() + "/" + name)) {
      if (packed != null) {
        Files.copy(packed, directory.resolve(name));
      }
    }
  }

  /** On Linux the driver would start a process, to find out whether this is Android. */
  private static String system() {
    if (System.getProperty("os.name").equals("Linux")) {
      return OSInfo.isMusl() ? "Linux-Musl" : "Linux";
    }
    return OSInfo.getOSName();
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
