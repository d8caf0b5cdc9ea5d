import com.google.common.collect.ImmutableList;
import dev.marmot.node.embed.Marmot;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Embeds two nodes, writes on one, reads on the other, and logs which libraries it got. */
public final class Shop {
  private static final Logger log = LoggerFactory.getLogger(Shop.class);
  private static final Duration LIMIT = Duration.ofMinutes(1);

  public static void main(String[] args) throws Exception {
    String peers;
    try (ServerSocket one = new ServerSocket(0);
        ServerSocket two = new ServerSocket(0)) {
      peers = "1@127.0.0.1:" + one.getLocalPort() + ",2@127.0.0.1:" + two.getLocalPort();
    }
    try (Connection here = database(1);
        Connection there = database(2);
        Marmot first = node(1, peers);
        Marmot second = node(2, peers)) {
      first.awaitReady(LIMIT);
      second.awaitReady(LIMIT);
      here.createStatement().execute("ALTER TABLE notes ADD COLUMN body TEXT");
      here.createStatement().execute("INSERT INTO notes(body) VALUES('hello')");
      second.await(first.position(), LIMIT);
      log.info("node 2 has {}", text(there, "SELECT body FROM notes"));
      log.info("SQLite {}", text(here, "SELECT sqlite_version()"));
    }
    for (Class<?> type : ImmutableList.of(ImmutableList.class, log.getClass())) {
      Path jar = Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
      log.info("uses {}", jar.getFileName());
    }
  }

  private static Marmot node(int id, String peers) {
    return Marmot.open(
        Map.of(
            "node-id", Integer.toString(id),
            "db-path", id + ".db",
            "bootstrap", peers,
            "feed", "true"));
  }

  private static Connection database(int id) throws SQLException {
    Connection db = DriverManager.getConnection("jdbc:sqlite:" + id + ".db?busy_timeout=5000");
    db.createStatement().execute("CREATE TABLE notes(id INTEGER PRIMARY KEY AUTOINCREMENT)");
    return db;
  }

  private static String text(Connection db, String query) throws SQLException {
    try (var rows = db.createStatement().executeQuery(query)) {
      return rows.next() ? rows.getString(1) : "nothing";
    }
  }
}
