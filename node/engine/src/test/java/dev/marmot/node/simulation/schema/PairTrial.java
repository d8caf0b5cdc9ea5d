package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.Conflict;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Pairs of concurrent statements on a random schema with UNIQUE, CHECK and foreign keys. A plain
 * file runs both serial orders and each statement alone. Confined to the test's thread.
 */
final class PairTrial {
  /** Of one schema. */
  static final int PAIRS = 50;

  private static final List<String> TABLES = List.of("parent", "child", "leaf");
  private static final List<String> ACTIONS =
      List.of("CASCADE", "SET NULL", "SET DEFAULT", "RESTRICT", "NO ACTION");

  private static final List<List<String>> REFUSED = List.of(List.of("refused"));

  /** What a pair ends in. From the third on, each is a row of the manual's table of outcomes. */
  enum Outcome {
    SERIAL_ORDER,
    ONE_WRITE_UNDONE,
    ONE_COLUMN_UNDONE,
    KEY_AND_OTHER_WRITE_UNDONE,
    REFERENTIAL_ACTION_STAYS,
    NEW_REFERENCE_CLEARED,
    KEY_CHANGED_CONCURRENTLY,
    FORMER_VALUE_GONE
  }

  private final Random random;
  private final Map<String, Integer> events;
  private final boolean textKeys;

  /** The column that children reference. */
  private final String referenced;

  private final String schema;
  private final MergingCluster cluster;
  private final List<String> trace = new ArrayList<>();
  private final Set<List<Object>> entriesRead = new HashSet<>();
  private int serial = 100;

  PairTrial(long seed, Path place, Map<String, Integer> events) throws SQLException {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.events = events;
    textKeys = random.nextBoolean();
    referenced = random.nextInt(4) == 0 ? "code" : "id";
    schema = schema();
    cluster =
        new MergingCluster(
            place,
            schema,
            random,
            node ->
                node.withKeyBlocks()
                    .withWholeTransactions()
                    .withMerging("counter parent.n; counter child.n", Set.of()));
  }

  private String schema() {
    StringBuilder sql = new StringBuilder();
    for (String table : TABLES) {
      boolean first = table.equals(TABLES.get(0));
      sql.append(
          """
          CREATE TABLE %s(id %s PRIMARY KEY NOT NULL, token INT, up %s, u INT, flag INT, v INT,
            n INT NOT NULL DEFAULT 1 CHECK(n >= 0), low INT DEFAULT 0, high INT DEFAULT 3, code %s, %s)%s;
          """
              .formatted(
                  table,
                  textKeys ? "TEXT" : "INTEGER",
                  first ? "INT" : reference(TABLES.get(TABLES.indexOf(table) - 1)),
                  referenced.equals("code") ? (textKeys ? "TEXT" : "INT") + " UNIQUE" : "INT",
                  any(List.of("CHECK(low <= high)", "CHECK(low <= high), CHECK(n <= high)")),
                  textKeys && random.nextBoolean() ? " WITHOUT ROWID" : ""));
      for (String index : List.of("(u)", "(flag) WHERE flag", "(up, u)")) {
        if (random.nextInt(3) == 0) {
          sql.append("CREATE UNIQUE INDEX i%d ON %s%s;%n".formatted(++serial, table, index));
        }
      }
    }
    return sql.toString();
  }

  private String reference(String parent) {
    return "%s %s DEFAULT 1 REFERENCES %s(%s) ON DELETE %s ON UPDATE %s"
        .formatted(
            textKeys ? "TEXT" : "INT",
            any(List.of("", "NOT NULL")),
            parent,
            referenced,
            any(ACTIONS),
            any(ACTIONS));
  }

  /** Closes the cluster at its end. */
  void run(int pairs) throws Exception {
    try (cluster) {
      for (int i = 0; i < pairs; i++) {
        trace.clear();
        fill();
        try (Connection plain = plainCopy()) {
          pair(plain);
        }
      }
      fill();
      cluster.checkFeed(TABLES);
    } catch (Exception | AssertionError e) {
      throw new AssertionError(e + "\n" + schema + String.join("\n", trace), e);
    }
  }

  /** Removes the orphans that the last pair has reported, and keeps three rows in each table. */
  private void fill() throws SQLException {
    Connection file = cluster.file(3);
    List<List<String>> before = rows(file);
    for (int i = 1; i < TABLES.size(); i++) {
      Shop.execute(
          file,
          "PRAGMA foreign_keys=OFF; DELETE FROM %s WHERE up NOT IN (SELECT %s FROM %s); PRAGMA foreign_keys=ON"
              .formatted(TABLES.get(i), referenced, TABLES.get(i - 1)));
    }
    for (String table : TABLES) {
      for (int i = 0; i < 20 && keys(file, table, "id").size() < 3; i++) {
        var unused = attempt(file, insert(file, table));
      }
    }
    if (!rows(file).equals(before)) {
      cluster.rest();
    }
  }

  private Connection plainCopy() throws SQLException {
    Connection plain = DriverManager.getConnection("jdbc:sqlite::memory:");
    Shop.execute(plain, schema);
    for (List<String> row : rows(cluster.file(1))) {
      Shop.execute(
          plain,
          "INSERT INTO %s VALUES(%s)"
              .formatted(row.get(0), String.join(",", row.subList(1, row.size()))));
    }
    Shop.execute(plain, "PRAGMA foreign_keys=ON");
    return plain;
  }

  private void pair(Connection plain) throws SQLException {
    List<String> pair = drawPair(plain);
    String one = pair.get(0);
    String two = pair.get(1);
    trace.addAll(List.of("before: " + rows(plain), "n1: " + one, "n2: " + two));
    Shop.execute(cluster.file(1), one);
    Shop.execute(cluster.file(2), two);
    for (int i = random.nextInt(8); i > 0; i--) {
      int node = 1 + random.nextInt(3);
      boolean sends = random.nextBoolean();
      trace.add("n" + node + (sends ? " sends" : " applies"));
      if (sends) {
        cluster.order(node);
      } else {
        cluster.node(node).catchUp();
      }
    }
    cluster.rest();
    var unused = cluster.converged(TABLES);
    events.merge("pairs", 1, Integer::sum);
    events.merge("outcome " + judge(plain, one, two), 1, Integer::sum);
  }

  private Outcome judge(Connection plain, String one, String two) throws SQLException {
    List<List<String>> result = rows(cluster.file(1));
    trace.add("after: " + result);
    List<Conflict> entries = newEntries();
    List<List<String>> onlyOne = after(plain, one);
    List<List<String>> onlyTwo = after(plain, two);
    Set<String> old = tokens(rows(plain));
    old.retainAll(tokens(onlyOne));
    old.retainAll(tokens(onlyTwo));
    assertThat(tokens(result)).as("old rows that no statement deletes").containsAll(old);
    assertThat(tokens(result)).as("no row is there twice").hasSameSizeAs(result);
    assertThat(Shop.read(cluster.file(1), "PRAGMA integrity_check")).containsExactly(List.of("ok"));
    assertThat(entries.stream().map(it -> List.of(it.losing().keyHash(), it.losing().values())))
        .as("each loss is logged once")
        .doesNotHaveDuplicates();
    boolean warned =
        cluster.nodes.stream()
            .flatMap(node -> node.store().warnings().stream())
            .anyMatch(
                text ->
                    entries.stream()
                        .anyMatch(
                            it ->
                                text.contains(
                                    "at position %d could not be undone"
                                        .formatted(it.position()))));
    if (!warned) {
      assertThat(Shop.read(cluster.file(1), "PRAGMA foreign_key_check")).as("orphans").isEmpty();
    }
    if (result.equals(after(plain, one, two)) || result.equals(after(plain, two, one))) {
      return Outcome.SERIAL_ORDER;
    }
    assertThat(entries).as("the loss is logged").isNotEmpty();
    if (result.equals(onlyOne) || result.equals(onlyTwo)) {
      return Outcome.ONE_WRITE_UNDONE;
    }
    List<List<String>> before = rows(plain);
    if (changesKeyOfWrittenRow(before, onlyOne, onlyTwo)
        || changesKeyOfWrittenRow(before, onlyTwo, onlyOne)) {
      return Outcome.KEY_CHANGED_CONCURRENTLY;
    }
    if (warned) {
      return Outcome.FORMER_VALUE_GONE;
    }
    return judgeParts(plain, one, two, result);
  }

  /** The outcomes in which only a part of a statement is undone. */
  private Outcome judgeParts(Connection plain, String one, String two, List<List<String>> result)
      throws SQLException {
    for (List<String> order : List.of(List.of(one, two), List.of(two, one))) {
      for (String column : List.of(", u=\\d", "(id|code)=\\d+, ")) {
        if (result.equals(after(plain, order.get(0), order.get(1).replaceFirst(column, "")))) {
          return Outcome.ONE_COLUMN_UNDONE;
        }
      }
      if (result.equals(after(plain, order.get(0).replaceFirst("SET id=\\d+, ", "SET ")))) {
        return Outcome.KEY_AND_OTHER_WRITE_UNDONE;
      }
      String cleared = order.get(1).replaceFirst("/\\*up\\*/'\\d+'", "NULL");
      if (result.equals(after(plain, order.get(0), cleared))) {
        return Outcome.NEW_REFERENCE_CLEARED;
      }
    }
    // An undone change of a referenced column leaves what ON UPDATE SET NULL or DEFAULT has done.
    Set<List<String>> versions = new HashSet<>(rows(plain));
    versions.addAll(after(plain, one));
    versions.addAll(after(plain, two));
    if ((one + two).matches(".*SET (id|code)=.*")
        && schema.contains("ON UPDATE SET")
        && versions.containsAll(result)) {
      return Outcome.REFERENTIAL_ACTION_STAYS;
    }
    throw new AssertionError("an outcome that the manual does not have");
  }

  private List<Conflict> newEntries() {
    List<Conflict> entries =
        cluster.entries().stream()
            .filter(it -> entriesRead.add(MergingCluster.identity(it)))
            .toList();
    entries.forEach(
        it ->
            trace.add(
                "%s at %d of n%d: %s"
                    .formatted(
                        it.reason(),
                        it.position(),
                        it.losingOrigin(),
                        SerialOracle.describe(it.losing()))));
    return entries;
  }

  /** Whether one statement gives a row another key, and the other one writes that row. */
  private static boolean changesKeyOfWrittenRow(
      List<List<String>> before, List<List<String>> one, List<List<String>> other) {
    return before.stream()
        .filter(row -> !other.contains(row))
        .anyMatch(
            row ->
                one.stream()
                    .anyMatch(it -> it.get(2).equals(row.get(2)) && !it.get(1).equals(row.get(1))));
  }

  /** The rows after these statements, or {@link #REFUSED}. */
  private static List<List<String>> after(Connection plain, String... statements)
      throws SQLException {
    Shop.execute(plain, "BEGIN");
    boolean accepted = true;
    for (String statement : statements) {
      accepted &= attempt(plain, statement);
    }
    List<List<String>> rows = accepted ? rows(plain) : REFUSED;
    Shop.execute(plain, "ROLLBACK");
    return rows;
  }

  /** Most pairs commute, so few of those are kept. */
  private List<String> drawPair(Connection plain) throws SQLException {
    while (true) {
      int level = random.nextInt(TABLES.size());
      String one = statement(plain, level);
      String two = statement(plain, Math.min(TABLES.size() - 1, level + random.nextInt(2)));
      List<List<String>> rows = after(plain, one, two);
      if (rows.equals(REFUSED) || !rows.equals(after(plain, two, one)) || random.nextInt(30) == 0) {
        return List.of(one, two);
      }
    }
  }

  /** One that the plain file accepts, and that changes it. */
  private String statement(Connection plain, int level) throws SQLException {
    while (true) {
      String drawn = draw(plain, TABLES.get(level));
      List<List<String>> rows = after(plain, drawn);
      if (!rows.equals(rows(plain)) && !rows.equals(REFUSED)) {
        return drawn;
      }
    }
  }

  private String draw(Connection plain, String table) throws SQLException {
    String where = " WHERE id=" + key(plain, table, "id");
    int choice = random.nextInt(12);
    if (choice < 4) {
      return choice < 2 ? "DELETE FROM " + table + where : insert(plain, table);
    }
    String change =
        switch (choice) {
          case 4 ->
              (random.nextBoolean() ? referenced : "id")
                  + "="
                  + newKey()
                  + (random.nextInt(4) == 0 ? ", u=" + random.nextInt(5) : "");
          case 5, 6 -> "up=" + parent(plain, table);
          case 7, 8 -> any(List.of("u=" + random.nextInt(5), "flag=" + random.nextInt(2)));
          case 9 -> "v=" + ++serial;
          default ->
              any(
                  List.of(
                      "n=n-1",
                      "n=n-1",
                      "n=n+1",
                      "low=" + random.nextInt(4),
                      "high=" + random.nextInt(4)));
        };
    return "UPDATE %s SET %s%s".formatted(table, change, where);
  }

  private String insert(Connection file, String table) throws SQLException {
    return "INSERT INTO %s(id, token, up, u, flag, code) VALUES(%d, %d, /*up*/%s, %d, %d, %d)"
        .formatted(
            table,
            newKey(),
            ++serial,
            parent(file, table),
            random.nextInt(5),
            random.nextInt(2),
            newKey());
  }

  /** Often one that the other node takes, too. */
  private int newKey() {
    return random.nextInt(3) == 0 ? 1 + random.nextInt(3) : ++serial;
  }

  private String parent(Connection file, String table) throws SQLException {
    int level = TABLES.indexOf(table);
    return level == 0
        ? "'" + random.nextInt(2) + "'"
        : key(file, TABLES.get(level - 1), referenced);
  }

  private String key(Connection file, String table, String column) throws SQLException {
    List<String> keys = keys(file, table, column);
    return "'" + (keys.isEmpty() ? "0" : keys.get(random.nextInt(Math.min(3, keys.size())))) + "'";
  }

  private static List<String> keys(Connection file, String table, String column)
      throws SQLException {
    return Shop.read(file, "SELECT " + column + " FROM " + table + " ORDER BY token DESC").stream()
        .map(row -> row.get(0))
        .toList();
  }

  private static boolean attempt(Connection file, String sql) throws SQLException {
    try {
      Shop.execute(file, sql);
      return true;
    } catch (SQLException e) {
      assertThat(e.getMessage()).contains("SQLITE_CONSTRAINT");
      return false;
    }
  }

  private static List<List<String>> rows(Connection file) throws SQLException {
    List<List<String>> rows = new ArrayList<>();
    for (String table : TABLES) {
      rows.addAll(
          Shop.read(file, "SELECT '%1$s', * FROM %1$s ORDER BY token, id".formatted(table)));
    }
    return rows;
  }

  private static Set<String> tokens(List<List<String>> rows) {
    return rows.stream().map(row -> row.get(2)).collect(Collectors.toCollection(TreeSet::new));
  }

  private String any(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
