package dev.marmot.node.embed;

import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.control.ControlException;
import dev.marmot.sqlite.file.db.Statements;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.sqlite.JDBC;

/**
 * An application whose connection pool has its own sqlite-jdbc, as in a servlet container. It runs
 * as a process, because a native library stays loaded, and prints what it sees.
 */
final class TwoCopiesShop {
  private TwoCopiesShop() {}

  /** The arguments are {@code before} or {@code after}, and the database. */
  public static void main(String[] args) throws Exception {
    Path file = Files.createFile(Path.of(args[1]));
    Map<String, String> options =
        new HashMap<>(Map.of("node-id", "1", "db-path", args[1], "shards", "1"));
    options.put("bootstrap", LocalPorts.choose(1).bootstrap(1));
    if (args[0].equals("before")) {
      secondCopy("jdbc:sqlite::memory:").close();
      try (Marmot marmot = Marmot.open(options)) {
        System.out.println("opened node " + marmot.status().getNode());
      } catch (IllegalStateException e) {
        System.out.println("refused, file of " + Files.size(file) + " bytes: " + e.getMessage());
      }
      options.put("allow-second-sqlite", "true");
      try (Marmot marmot = Marmot.open(options)) {
        System.out.println("allowed node " + marmot.status().getNode());
      }
    } else {
      after(file, options);
    }
    System.exit(0);
  }

  /** Ends as in a crash: a connection that closes would hide a deleted write-ahead log. */
  private static void after(Path file, Map<String, String> options) throws Exception {
    Marmot marmot = Marmot.open(options);
    marmot.awaitReady(Duration.ofMinutes(1));
    Connection pool = secondCopy("jdbc:sqlite:" + file + "?busy_timeout=5000");
    Statements.execute(pool, "CREATE TABLE orders(id INTEGER PRIMARY KEY)");
    for (int id = 1; id <= 400; id++) {
      Statements.execute(pool, "INSERT INTO orders VALUES(" + id + ")");
      if (id == 200) {
        try {
          System.out.println("position " + marmot.position());
        } catch (ControlException e) {
          System.out.println(e.kind() + ": " + e.getMessage());
        }
        marmot.close();
      }
    }
    Runtime.getRuntime().halt(0);
  }

  private static Connection secondCopy(String url) throws Exception {
    URL jar = JDBC.class.getProtectionDomain().getCodeSource().getLocation();
    ClassLoader pool = new URLClassLoader(new URL[] {jar}, ClassLoader.getPlatformClassLoader());
    return pool.loadClass(JDBC.class.getName())
        .asSubclass(Driver.class)
        .getConstructor()
        .newInstance()
        .connect(url, new Properties());
  }
}
