package dev.marmot.node.control.cli;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Records what files hold, so that a test can compare them before and after a command. */
final class FileStates {
  private FileStates() {}

  /**
   * Permissions and content hash of everything below a directory. Of a -shm file only its presence
   * counts: SQLite keeps its locks there, also those of readers.
   */
  static Map<String, String> of(Path directory) throws IOException {
    Map<String, String> states = new TreeMap<>();
    try (Stream<Path> tree = Files.walk(directory)) {
      for (Path path : tree.toList()) {
        String state = PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
        if (Files.isRegularFile(path) && !path.toString().endsWith("-shm")) {
          state += " " + Hashing.sha256().hashBytes(Files.readAllBytes(path));
        }
        states.put(directory.relativize(path).toString(), state);
      }
    }
    return states;
  }

  /** The schema and the rows of each table of a database that is in use. */
  static Map<String, String> rows(Path database) throws SQLException {
    Map<String, String> tables = new TreeMap<>();
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite:" + database)) {
      connection.setAutoCommit(false);
      tables.put("sqlite_schema", select(connection, "* FROM sqlite_schema").toString());
      for (String table : select(connection, "name FROM sqlite_schema WHERE type='table'")) {
        tables.put(table, select(connection, "* FROM " + table).toString());
      }
    }
    return tables;
  }

  private static List<String> select(Connection connection, String what) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("SELECT " + what)) {
      while (rows.next()) {
        for (int column = 1; column <= rows.getMetaData().getColumnCount(); column++) {
          byte[] value = rows.getBytes(column);
          values.add(value == null ? "NULL" : new String(value, StandardCharsets.ISO_8859_1));
        }
      }
    }
    return values;
  }

  static void unzip(Path archive, Path directory) throws IOException {
    try (InputStream in = Files.newInputStream(archive);
        ZipInputStream zip = new ZipInputStream(in)) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        Path file = directory.resolve(entry.getName());
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        Files.copy(zip, file);
      }
    }
  }
}
