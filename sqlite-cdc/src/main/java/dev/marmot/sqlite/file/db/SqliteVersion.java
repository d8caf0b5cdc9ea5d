package dev.marmot.sqlite.file.db;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.stream.Stream;
import org.sqlite.SQLiteConfig;

/** Checks the SQLite that an application supplies to an embedded node. Stateless. */
public final class SqliteVersion {
  /**
   * The first release without the WAL-reset bug, from which Marmot's own files need no guard. On
   * 3.45.3, replicas of a UTF-16 file also diverge.
   */
  private static final String OLDEST = "3.51.3";

  private static final String REMEDY =
      "depend on org.xerial:sqlite-jdbc " + OLDEST + ".0 or newer, or run Marmot as a sidecar";

  private SqliteVersion() {}

  /**
   * Loads SQLite and checks it.
   *
   * @throws DatabaseFileException when Marmot cannot run on it
   */
  public static void check() {
    try {
      NativeLibrary.load();
      try (Connection memory = new SQLiteConfig().createConnection("jdbc:sqlite::memory:")) {
        judge(
            DatabaseFile.text(memory, "SELECT sqlite_version()"),
            Statements.number(memory, "SELECT sqlite_compileoption_used('ENABLE_DBSTAT_VTAB')")
                == 1);
      }
    } catch (SQLException | LinkageError e) {
      throw new DatabaseFileException(
          "cannot load SQLite: sqlite-jdbc is missing, too old or broken (%s); %s"
              .formatted(e, REMEDY),
          e);
    }
  }

  static void judge(String version, boolean dbstat) {
    if (isBefore(version, OLDEST)) {
      throw new DatabaseFileException(
          "cannot use SQLite %s: an embedded node needs %s or newer; %s"
              .formatted(version, OLDEST, REMEDY));
    }
    if (!dbstat) {
      throw new DatabaseFileException(
          "cannot use SQLite %s: it was built without SQLITE_ENABLE_DBSTAT_VTAB; use the library inside sqlite-jdbc (unset org.sqlite.lib.path)"
              .formatted(version));
    }
  }

  private static boolean isBefore(String version, String other) {
    return Arrays.compare(numbers(version), numbers(other)) < 0;
  }

  private static int[] numbers(String version) {
    return Stream.of(version.split("\\.", -1)).mapToInt(Integer::parseInt).toArray();
  }
}
