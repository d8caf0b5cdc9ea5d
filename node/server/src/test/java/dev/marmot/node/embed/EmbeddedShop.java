package dev.marmot.node.embed;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;

/** An application that brings its own Marmot. */
final class EmbeddedShop implements AutoCloseable {
  private final Connection shop;
  private final Marmot marmot;

  EmbeddedShop(Path file, int node, String cluster) throws SQLException, InterruptedException {
    shop = DriverManager.getConnection("jdbc:sqlite:" + file);
    run("PRAGMA busy_timeout=5000");
    run("CREATE TABLE IF NOT EXISTS products(sku TEXT PRIMARY KEY, price REAL)");
    marmot =
        Marmot.open(
            Map.of(
                "node-id", Integer.toString(node),
                "db-path", file.toString(),
                "bootstrap", cluster));
  }

  Marmot marmot() {
    return marmot;
  }

  private void run(String sql) throws SQLException {
    try (Statement statement = shop.createStatement()) {
      statement.execute(sql);
    }
  }

  /** Returns the position at which everybody has the price. */
  long price(String sku, double price) throws SQLException {
    run("INSERT OR REPLACE INTO products VALUES('%s', %s)".formatted(sku, price));
    return marmot.position();
  }

  /** The price, as of a position or later. */
  double price(String sku, long position) throws SQLException {
    marmot.await(position, Duration.ofSeconds(10));
    try (Statement statement = shop.createStatement();
        ResultSet row =
            statement.executeQuery("SELECT price FROM products WHERE sku='" + sku + "'")) {
      return row.next() ? row.getDouble(1) : Double.NaN;
    }
  }

  @Override
  public void close() throws SQLException {
    marmot.close();
    shop.close();
  }
}
