package dev.marmot.sqlite.file.db;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConnection;
import org.sqlite.core.DB;

/**
 * The SQLite extensions that each of Marmot's connections loads, so that it has the application's
 * functions, collations, tokenizers and modules. They are native code and stay in the process, so
 * they apply to all its nodes. Thread-safe.
 */
public final class Extensions {
  private static final Logger log = LoggerFactory.getLogger(Extensions.class);
  private static final Set<Path> LIBRARIES = new CopyOnWriteArraySet<>();

  private static final Map<String, List<String>> SHADOW_TABLES = new ConcurrentHashMap<>();

  private Extensions() {}

  /**
   * Adds libraries for all later connections.
   *
   * @throws DatabaseFileException if one cannot be loaded
   */
  public static void add(List<Path> libraries) {
    for (Path given : libraries) {
      Path library = given.toAbsolutePath().normalize();
      try (Connection memory = connect(":memory:")) {
        load(memory, List.of(library));
      } catch (SQLException e) {
        throw new DatabaseFileException(
            "cannot load the extension %s: %s; give the path of a SQLite extension that was built for this system"
                .formatted(library, SqliteError.reason(e)),
            e);
      }
      LIBRARIES.add(library);
      SHADOW_TABLES.clear();
    }
  }

  /** The {@linkplain #shadowTables(String) shadow tables} of all virtual tables of a file. */
  public static Set<String> shadowTables(Connection connection) throws SQLException {
    Set<String> names = new HashSet<>();
    if (!LIBRARIES.isEmpty()) {
      try (Query virtual =
          new Query(
              connection, "SELECT sql FROM main.sqlite_schema WHERE type='table' AND rootpage=0")) {
        virtual.forEach(row -> names.addAll(shadowTables(row.text(0))));
      }
    }
    return names;
  }

  /**
   * The tables in which a virtual table keeps its content; none without extensions. A module need
   * not declare them, and sqlite-vec does not declare all, so the table is created once in memory.
   *
   * @param sql its CREATE statement
   */
  public static List<String> shadowTables(String sql) {
    return LIBRARIES.isEmpty()
        ? List.of()
        : SHADOW_TABLES.computeIfAbsent(sql, Extensions::createdBy);
  }

  private static List<String> createdBy(String virtualTable) {
    List<String> names = new ArrayList<>();
    try (Connection memory = connect(":memory:")) {
      Statements.execute(memory, virtualTable);
      try (Query tables =
          new Query(memory, "SELECT name FROM sqlite_schema WHERE type='table' AND rootpage>0")) {
        tables.forEach(row -> names.add(row.text(0)));
      }
    } catch (SQLException e) {
      // It needs other tables, or a module that is not loaded. Then only its own word counts.
      log.atDebug().setCause(e).log("virtual table not created in memory");
    }
    return names;
  }

  /** A connection with the driver's default settings and all extensions. */
  public static Connection connect(String file) throws SQLException {
    NativeLibrary.load();
    return loadInto(DriverManager.getConnection("jdbc:sqlite:" + file));
  }

  /** Loads all extensions; closes the connection if that fails. */
  static Connection loadInto(Connection connection) throws SQLException {
    try {
      if (!LIBRARIES.isEmpty()) {
        load(connection, LIBRARIES);
      }
      return connection;
    } catch (SQLException e) {
      connection.close();
      throw e;
    }
  }

  /** Loading is allowed only meanwhile, so no text in a schema can load a library. */
  private static void load(Connection connection, Collection<Path> libraries) throws SQLException {
    DB db = ((SQLiteConnection) connection).getDatabase();
    db.enable_load_extension(true);
    try (Query load = new Query(connection, "SELECT load_extension(?1)")) {
      for (Path library : libraries) {
        var unused = load.bind(1, library.toString()).number(0);
      }
    } finally {
      db.enable_load_extension(false);
    }
  }
}
