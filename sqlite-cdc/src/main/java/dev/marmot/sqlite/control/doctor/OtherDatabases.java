package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.file.db.ImmutableFile;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;

/** The application's other SQLite files, which Marmot does not replicate. Pure functions. */
public final class OtherDatabases {
  /** What to do about one. */
  public static final String ADVICE =
      "move its tables into the database or use --data-dir if they matter, or else name the file in --exclude";

  private static final int MOST_LOOKED_AT = 10_000;

  /** The size of a database is a multiple of its page size. */
  private static final int SMALLEST_PAGE = 512;

  private OtherDatabases() {}

  /** The names of those in the directory of a database, sorted. */
  public static List<String> beside(Path database, TablePatterns excluded) throws IOException {
    Path own = database.toAbsolutePath();
    try (Stream<Path> files = Files.list(own.resolveSibling("."))) {
      return files
          .limit(MOST_LOOKED_AT)
          .filter(file -> !excluded.match(String.valueOf(file.getFileName())))
          .filter(file -> isDatabase(file, own))
          .map(file -> String.valueOf(file.getFileName()))
          .sorted()
          .toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** SQLite opens the file: closing it here would drop the locks that this process has on it. */
  private static boolean isDatabase(Path file, Path own) {
    long size = file.toFile().length();
    if (size == 0
        || size % SMALLEST_PAGE != 0
        || !Files.isRegularFile(file)
        || String.valueOf(file.getFileName()).matches(".*-(wal|shm|journal)")) {
      return false;
    }
    try (Connection connection = ImmutableFile.connect(file)) {
      if (Files.isSameFile(file, own)) {
        return false;
      }
      // A copy, a backup and the file of another node have tables of Marmot's.
      return Statements.number(
              connection, "SELECT count(*) FROM main.sqlite_schema WHERE name GLOB '__marmot_*'")
          == 0;
    } catch (IOException e) {
      return false; // it has just been deleted
    } catch (SQLException e) {
      // Without locks, a database that is being written can look damaged.
      return Files.isReadable(file) && !SqliteError.isNoDatabase(e);
    }
  }
}
