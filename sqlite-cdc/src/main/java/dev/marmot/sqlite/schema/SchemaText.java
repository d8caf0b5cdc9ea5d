package dev.marmot.sqlite.schema;

import com.dynatrace.hash4j.hashing.HashValue128;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.common.base.Splitter;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Lists;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The rows of {@code sqlite_schema}, with what was computed from them. Thread-safe.
 *
 * <p>After a change of the schema, each of a node's connections asks the same questions about the
 * same text. So they share one instance, which they find by a hash of all texts. A schema cookie
 * would not do, because it returns after a rollback.
 */
public final class SchemaText {
  private static final String TEXTS =
      "SELECT group_concat(ifnull(sql,name),char(0)) FROM main.sqlite_schema";

  /** One value, since the driver takes longer for each than SQLite does. */
  private static final String ROWS =
      "SELECT group_concat(iif(type='table' AND rootpage=0,'virtual',type)"
          + "||char(0)||name||char(0)||tbl_name||char(0)||ifnull(sql,''),char(0)) FROM main.sqlite_schema";

  private static final Cache<HashValue128, SchemaText> RECENT =
      CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(8).softValues().build();

  private final List<Row> rows;
  private final Map<Class<?>, Object> derived = new ConcurrentHashMap<>();

  /** What a row declares. */
  public enum Kind {
    TABLE,
    VIRTUAL,
    INDEX,
    VIEW,
    TRIGGER
  }

  /**
   * An object.
   *
   * @param table on which it stands; for a table or view, its own name
   * @param sql empty for the index of a constraint
   * @param own whether it is Marmot's
   */
  public record Row(Kind kind, String name, String table, String sql, boolean own) {
    /** As in the column of {@code sqlite_schema}. */
    public String type() {
      return kind == Kind.VIRTUAL ? "table" : kind.name().toLowerCase(Locale.ROOT);
    }
  }

  /** Computes something that depends on nothing but the text. */
  public interface Derivation<T> {
    T of(SchemaText text) throws SQLException;
  }

  private SchemaText(List<Row> rows) {
    this.rows = List.copyOf(rows);
  }

  /** As the connection sees it now. */
  public static SchemaText of(Connection connection) throws SQLException {
    SchemaText[] found = new SchemaText[1];
    try (Query query = new Query(connection, TEXTS)) {
      // While this statement has its row, the next one reads the same state.
      query.forEach(
          row -> {
            HashValue128 hash = Hashing.xxh3_128().hashBytesTo128Bits(row.bytes(0));
            SchemaText known = RECENT.getIfPresent(hash);
            found[0] = known == null ? read(connection) : known;
            RECENT.put(hash, found[0]);
          });
    }
    return found[0];
  }

  private static SchemaText read(Connection connection) throws SQLException {
    List<Row> rows = new ArrayList<>();
    List<String> fields =
        Statements.text(connection, ROWS).map(Splitter.on('\0')::splitToList).orElse(List.of());
    for (List<String> row : Lists.partition(fields, 4)) {
      Kind kind = Kind.valueOf(row.get(0).toUpperCase(Locale.ROOT));
      rows.add(new Row(kind, row.get(1), row.get(2), row.get(3), Sql.isOwn(row.get(1))));
    }
    return new SchemaText(rows);
  }

  /** In the order of the file. */
  public List<Row> rows() {
    return rows;
  }

  public boolean has(String name) {
    return rows.stream().anyMatch(row -> row.name().equals(name));
  }

  /** Remembers one value of each class, which must be safe to share between threads. */
  public <T> T derived(Class<T> type, Derivation<T> derivation) throws SQLException {
    Object known = derived.get(type);
    if (known == null) {
      known = derivation.of(this);
      derived.put(type, known);
    }
    return type.cast(known);
  }
}
