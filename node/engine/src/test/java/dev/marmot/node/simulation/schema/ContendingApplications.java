package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Applications that write the same few rows on all nodes. Each written value is new, and each
 * increment of a row is another power of four, so that every write can be traced. Confined to the
 * test's thread.
 */
final class ContendingApplications {
  static final List<String> TABLES = List.of("account", "tag", "child");

  /** With a join table, whose rows are not traced. */
  static final List<String> ALL_TABLES = List.of("account", "tag", "child", "link");

  private static final int MOST_INCREMENTS = 30;

  /** Has a bit where two increments of the same power would meet. */
  static final long DOUBLED = 0x2AAAAAAAAAAAAAAAL;

  private final Random random;
  private final SerialOracle oracle;
  private final List<String> trace;
  private final Map<Long, Integer> increments = new HashMap<>();

  /** Traces of all writes, and of those that an application has replaced knowingly. */
  final Set<String> written = new HashSet<>();

  final Set<String> superseded = new HashSet<>();
  private long fresh;

  ContendingApplications(Random random, SerialOracle oracle, List<String> trace) {
    this.random = random;
    this.oracle = oracle;
    this.trace = trace;
  }

  static String schema(String onDelete) {
    String common = "id INTEGER PRIMARY KEY, life INT, a INT, b INT, c INT, n INT";
    return """
        CREATE TABLE account(%1$s, CHECK(b + c > 0));
        CREATE TABLE tag(%1$s, name INT UNIQUE, CHECK(b + c > 0));
        CREATE TABLE child(%1$s, tag INT REFERENCES tag ON DELETE %2$s, CHECK(b + c > 0));
        CREATE TABLE link(child INT REFERENCES child ON DELETE CASCADE, tag INT REFERENCES tag ON DELETE CASCADE, PRIMARY KEY(child, tag));
        """
        .formatted(common, onDelete);
  }

  static long of(Map<String, Long> row, String column) {
    return Objects.requireNonNull(row.get(column), column);
  }

  /** The writes that a row contains. */
  static Set<String> traces(Map<String, Long> row) {
    Set<String> traces = new HashSet<>();
    for (String column : List.of("a", "b", "c")) {
      traces.add("value " + row.get(column));
    }
    for (int i = 0; i < MOST_INCREMENTS; i++) {
      if ((of(row, "n") >> (2 * i) & 1) != 0) {
        traces.add("increment " + i + " of " + row.get("life"));
      }
    }
    return traces;
  }

  static Map<SerialOracle.Key, Map<String, Long>> read(
      Connection file, String table, String condition) throws SQLException {
    Map<SerialOracle.Key, Map<String, Long>> rows = new HashMap<>();
    List<String> columns = List.of("life", "a", "b", "c", "n");
    for (List<String> values :
        Shop.read(
            file,
            "SELECT id, %s FROM %s WHERE %s"
                .formatted(String.join(",", columns), table, condition))) {
      Map<String, Long> row = new TreeMap<>();
      columns.forEach(
          column -> row.put(column, Long.parseLong(values.get(1 + columns.indexOf(column)))));
      rows.put(new SerialOracle.Key(table, Long.parseLong(values.get(0))), row);
    }
    return rows;
  }

  /**
   * One statement, unless a constraint refuses it.
   *
   * @param deletes the share of deletes among the statements on a row that exists
   */
  void write(int node, Connection file, SerialOracle.Key key, double deletes) throws SQLException {
    Map<String, Long> old = read(file, key.table(), "id=" + key.id()).get(key);
    Map<String, Long> values = new TreeMap<>();
    SerialOracle.Verb verb =
        old == null
            ? SerialOracle.Verb.INSERT
            : random.nextDouble() < deletes ? SerialOracle.Verb.DELETE : SerialOracle.Verb.UPDATE;
    int link = old != null || constrained(key).isEmpty() ? 0 : 1 + random.nextInt(3);
    String sql =
        switch (verb) {
          case INSERT -> insert(key, values, link);
          case DELETE -> "DELETE FROM %s WHERE id=%d".formatted(key.table(), key.id());
          case UPDATE -> update(key, Objects.requireNonNull(old), values);
        };
    // With any trigger SQLite counts violations, so it accepts a new orphan that adopts another.
    if (link > 0 && key.table().equals("child") && read(file, "tag", "id=" + link).isEmpty()) {
      return;
    }
    Map<SerialOracle.Key, Map<String, Long>> children =
        verb == SerialOracle.Verb.DELETE && key.table().equals("tag")
            ? read(file, "child", "tag=" + key.id())
            : Map.of();
    try {
      Shop.execute(file, sql);
    } catch (SQLException e) {
      assertThat(e.getMessage()).contains("SQLITE_CONSTRAINT");
      return;
    }
    trace.add("n" + node + ": " + sql);
    long seq =
        Long.parseLong(Shop.read(file, "SELECT max(seq) FROM __marmot_change_log").get(0).get(0));
    note(file, key, old);
    oracle.wrote(
        node,
        new SerialOracle.Write(
            seq,
            key,
            verb,
            of(old == null ? values : old, "life"),
            values,
            old == null ? Map.of() : old));
    for (Map.Entry<SerialOracle.Key, Map<String, Long>> child : children.entrySet()) {
      if (!note(file, child.getKey(), child.getValue())) {
        oracle.wrote(
            node,
            new SerialOracle.Write(
                seq,
                child.getKey(),
                verb,
                of(child.getValue(), "life"),
                Map.of(),
                child.getValue()));
      }
    }
  }

  /** Whether it has no increment that was only made on another row. */
  boolean hasOwnIncrements(Map<String, Long> row) {
    int made = Math.min(increments.getOrDefault(of(row, "life"), 0), MOST_INCREMENTS);
    return of(row, "n") >> (2 * made) == 0;
  }

  /** Links two rows, if both exist. */
  void link(int node, Connection file) throws SQLException {
    String sql =
        "INSERT OR IGNORE INTO link SELECT child.id, tag.id FROM child, tag WHERE child.id=%d AND tag.id=%d"
            .formatted(1 + random.nextInt(3), 1 + random.nextInt(3));
    trace.add("n" + node + ": " + sql);
    Shop.execute(file, sql);
  }

  /** Returns whether the row exists now. */
  private boolean note(Connection file, SerialOracle.Key key, @Nullable Map<String, Long> old)
      throws SQLException {
    Map<String, Long> now = read(file, key.table(), "id=" + key.id()).get(key);
    Set<String> kept = now == null ? Set.of() : traces(now);
    written.addAll(kept);
    if (old != null) {
      traces(old).stream().filter(it -> !kept.contains(it)).forEach(superseded::add);
    }
    return now != null;
  }

  private static String constrained(SerialOracle.Key key) {
    return key.table().equals("tag") ? "name" : key.table().equals("child") ? "tag" : "";
  }

  private String insert(SerialOracle.Key key, Map<String, Long> values, int linked) {
    List.of("life", "a", "b", "c").forEach(column -> values.put(column, ++fresh));
    values.put("n", 0L);
    String link = constrained(key);
    return "INSERT INTO %s(id,%s%s) VALUES(%d,%s%s)"
        .formatted(
            key.table(),
            String.join(",", values.keySet()),
            link.isEmpty() ? "" : "," + link,
            key.id(),
            values.values().stream().map(String::valueOf).collect(Collectors.joining(",")),
            link.isEmpty() ? "" : "," + linked);
  }

  private String update(SerialOracle.Key key, Map<String, Long> old, Map<String, Long> values) {
    String column =
        List.of("a", "b", "c", "n", "n", "n", constrained(key), constrained(key))
            .get(random.nextInt(8));
    int power = column.equals("n") ? increments.merge(old.get("life"), 1, Integer::sum) - 1 : 0;
    column = column.isEmpty() || power >= MOST_INCREMENTS ? "a" : column;
    String value = String.valueOf(1 + random.nextInt(3));
    if (column.equals("n")) {
      values.put("n", 1L << (2 * power));
      value = "n+" + values.get("n");
    } else if (old.containsKey(column)) {
      if (!column.equals("a")) { // the CHECK ties these two
        values.putAll(Map.of("b", old.get("b"), "c", old.get("c")));
      }
      values.put(column, ++fresh);
      value = String.valueOf(fresh);
    }
    if (key.table().equals("account") && random.nextInt(8) == 0) {
      List<String> names = List.of("life", "a", "b", "c", "n");
      List<String> selected = new ArrayList<>(names);
      selected.set(names.indexOf(column), value);
      return "REPLACE INTO account(id,%s) SELECT id,%s FROM account WHERE id=%d"
          .formatted(String.join(",", names), String.join(",", selected), key.id());
    }
    return "UPDATE %s SET %s=%s WHERE id=%d".formatted(key.table(), column, value, key.id());
  }
}
