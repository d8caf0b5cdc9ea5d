package dev.marmot.sqlite.apply.backup;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.backup.DeclaredObjects.Declared;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.bookkeeping.LaterWrites;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.IndexDeclaration;
import dev.marmot.sqlite.schema.IndexDeclaration.Family;
import dev.marmot.sqlite.schema.NullKeys;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * Compares the rows and search indexes of a database with those of a backup, whether they replicate
 * or not. It shares no statement with the restore that it checks. Confined to one call.
 */
public final class BackupComparison {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private final Connection connection;
  private final DatabaseSchema present;
  private final DatabaseSchema wanted;
  private final DeclaredObjects declared;
  private final DeclaredObjects declaredInBackup;

  /**
   * How one table differs. Immutable.
   *
   * @param returning rows that only the backup has
   * @param vanishing rows that only the database has
   * @param virtual whether it is a search index; one with other words has a changing row
   */
  public record Rows(long returning, long changing, long vanishing, boolean virtual) {
    public static final Rows EQUAL = new Rows(0, 0, 0, false);

    public long count() {
      return returning + changing + vanishing;
    }

    private Rows plus(Rows other) {
      return new Rows(
          returning + other.returning,
          changing + other.changing,
          vanishing + other.vanishing,
          virtual || other.virtual);
    }
  }

  /** What is done with one state of the database. */
  interface Use<T> {
    T of(BackupComparison comparison) throws SQLException;
  }

  private BackupComparison(Connection live, Connection backup, TablePatterns excluded)
      throws SQLException {
    this.connection = live;
    this.present = new SchemaReader(excluded).read(live);
    this.wanted = new SchemaReader(excluded).read(backup);
    this.declared = DeclaredObjects.read(live, excluded);
    this.declaredInBackup = DeclaredObjects.read(backup, excluded);
  }

  /** The tables that differ, by name in any case. The database may be in use. */
  public static Map<String, Rows> of(Path database, SqliteSnapshot backup, TablePatterns excluded) {
    return read(database, backup, excluded, BackupComparison::differing);
  }

  static <T> T read(Path database, SqliteSnapshot backup, TablePatterns excluded, Use<T> use) {
    try (Connection live = new DatabaseFile(database, LOCK_WAIT).connect();
        Connection from = backup.connect()) {
      try (Query attach = new Query(live, "ATTACH ?1 AS backup")) {
        attach.bind(1, backup.uri()).update();
      }
      Statements.execute(live, "BEGIN");
      return use.of(new BackupComparison(live, from, excluded));
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("compare the rows with " + backup.path(), e);
    }
  }

  private Map<String, Rows> differing() throws SQLException {
    Map<String, Declared> tables = new LinkedHashMap<>();
    for (DeclaredObjects file : List.of(declared, declaredInBackup)) {
      file.groups().values().stream()
          .map(group -> group.get(0))
          .filter(object -> object.type().equals("table"))
          .forEach(table -> tables.put(Sql.fold(table.name()), table));
    }
    Map<String, Rows> differing = new TreeMap<>((a, b) -> Sql.fold(a).compareTo(Sql.fold(b)));
    for (Declared table : tables.values()) {
      differing.put(table.name(), of(table));
    }
    differing.values().removeIf(rows -> rows.count() == 0);
    return differing;
  }

  /** Whether a table has the same definition as at another time. */
  boolean isDeclaredAs(String name, DeclaredObjects then) {
    return declared.group(name).stream().findFirst().equals(then.group(name).stream().findFirst());
  }

  /**
   * Counts the differing rows that were not written later. Any write of its table explains a row
   * without a key, and any write at all explains a search index, which triggers can maintain.
   */
  long unexplained(Declared table, LaterWrites later) throws SQLException {
    boolean derived = table.isVirtual() && !present.documents().containsKey(table.name());
    if (derived ? !later.any() : !later.hasTable(table.name())) {
      return of(table).count();
    }
    Optional<TableSchema> keyed = wanted.table(table.name()).filter(this::hasSameKey);
    if (keyed.isEmpty()) {
      return 0;
    }
    TableSchema schema = keyed.get();
    List<String> names = RowReader.keyNames(schema);
    String sql =
        """
        SELECT %2$s FROM backup.%1$s s WHERE %3$s AND NOT EXISTS(SELECT 1 FROM main.%1$s m WHERE %4$s)
        UNION ALL
        SELECT %2$s FROM main.%1$s m WHERE %3$s AND NOT EXISTS(SELECT 1 FROM backup.%1$s s WHERE %5$s)"""
            .formatted(
                Sql.quote(table.name()),
                names.stream().map(Sql::quote).collect(Collectors.joining(",")),
                NullKeys.absent(schema),
                sameRow(sameKey(schema), commonColumns(table.name())),
                sameKey(schema));
    long[] count = {0};
    try (Query keys = new Query(connection, sql);
        RowReader rows =
            new RowReader(
                connection, present.table(table.name()).orElseThrow(), LargeValues.DIGESTS)) {
      keys.forEach(
          row -> {
            List<SqliteValue> key = row.values(0, names.size());
            count[0] += later.hasRow(schema, present.encoding(), key, rows.find(key)) ? 0 : 1;
          });
    }
    return count[0];
  }

  /** A table that cannot be read here, as without the application's collation, may differ. */
  private Rows of(Declared table) throws SQLException {
    try {
      return table.isVirtual() ? ofVirtual(table) : ofTable(table.name());
    } catch (SQLException e) {
      if (!SqliteError.isStatementFault(e) || wanted.table(table.name()).isPresent()) {
        throw e;
      }
      return new Rows(0, 1, 0, false);
    }
  }

  private Rows ofTable(String table) throws SQLException {
    Optional<TableSchema> theirs = wanted.table(table);
    List<String> columns = commonColumns(table);
    if (theirs.filter(this::hasSameKey).isEmpty()) {
      return withoutKey(table, columns, "1");
    }
    TableSchema schema = theirs.get();
    String keyed = NullKeys.absent(schema, "s.");

    Rows rows = byKey(table, columns, sameKey(schema), keyed);
    return keyed.equals("1") ? rows : rows.plus(withoutKey(table, columns, "NOT " + keyed));
  }

  private boolean hasSameKey(TableSchema theirs) {
    return present
        .table(theirs.name())
        .filter(ours -> ours.keyKind() == theirs.keyKind() && ours.key().equals(theirs.key()))
        .isPresent();
  }

  /** In the conditions, m is a row of the database and s one of the backup. */
  private static String sameKey(TableSchema schema) {
    List<String> names = RowReader.keyNames(schema);
    List<String> key = new ArrayList<>();
    for (int i = 0; i < names.size(); i++) {
      String collation = schema.key().isEmpty() ? "BINARY" : schema.key().get(i).collation();
      key.add("m.%1$s COLLATE %2$s=s.%1$s".formatted(Sql.quote(names.get(i)), collation));
    }
    return String.join(" AND ", key);
  }

  private static String sameRow(String sameKey, List<String> columns) {
    List<String> same = new ArrayList<>(List.of(sameKey));
    for (String column : columns) {
      // Equal texts and blobs have one storage class. The angle tells the sign of a zero.
      same.add(
          """
          CASE WHEN +m.%1$s COLLATE BINARY IS NOT +s.%1$s THEN 0 WHEN +m.%1$s COLLATE BINARY>='' THEN 1
          WHEN +m.%1$s COLLATE BINARY=0 AND atan2(m.%1$s,-1)<>atan2(s.%1$s,-1) THEN 0
          ELSE typeof(m.%1$s)=typeof(s.%1$s) END"""
              .formatted(column));
    }
    return Sql.balanced(same, "AND");
  }

  private Rows byKey(String table, List<String> columns, String sameKey, String which)
      throws SQLException {
    String sql =
        """
        SELECT count(*), count(*) FILTER (WHERE EXISTS(SELECT 1 FROM main.%1$s m WHERE %2$s))
        FROM backup.%1$s s LEFT JOIN main.%1$s m ON %2$s WHERE %4$s AND CASE WHEN %3$s THEN 0 ELSE 1 END"""
            .formatted(Sql.quote(table), sameKey, sameRow(sameKey, columns), which);
    long surplus = count("main", table, which) - count("backup", table, which);
    List<Rows> found = new ArrayList<>();
    try (Query query = new Query(connection, sql)) {
      query.forEach(
          row -> {
            long returning = row.number(0) - row.number(1);
            found.add(new Rows(returning, row.number(1), surplus + returning, false));
          });
    }
    return found.get(0);
  }

  /** A changed row counts as one that vanishes and one that returns. */
  private Rows withoutKey(String table, List<String> columns, String which) throws SQLException {
    if (columns.isEmpty()) {
      return new Rows(count("backup", table, "1"), 0, count("main", table, "1"), false);
    }
    List<String> values = new ArrayList<>();
    List<String> groups = new ArrayList<>();
    for (String column : columns) {
      values.add("+%s COLLATE BINARY AS c%d".formatted(column, values.size()));
      groups.add("c%1$d,typeof(c%1$d)".formatted(groups.size()));
    }
    long returning =
        Statements.number(
            connection,
            """
            SELECT sum(more) FROM (SELECT sum(side) AS more FROM (
              SELECT 1 AS side, %2$s FROM backup.%1$s s WHERE %3$s
              UNION ALL SELECT -1, %2$s FROM main.%1$s s WHERE %3$s) GROUP BY %4$s) WHERE more>0"""
                .formatted(
                    Sql.quote(table), String.join(",", values), which, String.join(",", groups)));
    long surplus = count("main", table, which) - count("backup", table, which);
    return new Rows(returning, 0, surplus + returning, false);
  }

  /** Tables of other modules are not compared: equal rows need not be stored alike. */
  private Rows ofVirtual(Declared table) throws SQLException {
    Optional<IndexDeclaration> index = IndexDeclaration.parse(table.sql());
    if (index.isEmpty()) {
      return Rows.EQUAL;
    }
    Family family = index.get().family();
    if (!index.get().ownsContent()) {
      boolean same = words("main", table, family).equals(words("backup", table, family));
      return new Rows(0, same ? 0 : 1, 0, true);
    }
    String rows = family == Family.RTREE ? table.name() : table.name() + "_content";
    List<String> columns = commonColumns(rows);

    return new Rows(0, 0, 0, true)
        .plus(
            columns.isEmpty()
                ? withoutKey(rows, columns, "1")
                : byKey(rows, columns, "m.rowid=s.rowid", "1"));
  }

  /** A checksum of all that a full-text index finds, or why that cannot be read. */
  private String words(String schema, Declared table, Family family) throws SQLException {
    boolean fts5 = family == Family.FTS5;
    CRC32C checksum = new CRC32C();
    Statements.execute(connection, "DROP TABLE IF EXISTS temp.words");
    try {
      Statements.execute(
          connection,
          "CREATE VIRTUAL TABLE temp.words USING %s(%s,%s%s)"
              .formatted(
                  fts5 ? "fts5vocab" : "fts4aux",
                  schema,
                  Sql.quote(table.name()),
                  fts5 ? ",instance" : ""));
      try (Query words =
          new Query(
              connection,
              "SELECT printf('%%s %%s %%d %%d;',term,col,%s) FROM temp.words"
                  .formatted(fts5 ? "doc,offset" : "documents,occurrences"))) {
        words.forEach(row -> checksum.update(row.bytes(0)));
      }
      return Long.toString(checksum.getValue());
    } catch (SQLException e) {
      if (!SqliteError.isStatementFault(e) && !SqliteError.isDamagedIndex(e)) {
        throw e;
      }
      return "unreadable";
    }
  }

  /** Quoted; none if one file lacks the table. */
  private List<String> commonColumns(String table) throws SQLException {
    List<String> columns = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT name FROM pragma_table_info(?1,'backup')"
                + " WHERE name COLLATE NOCASE IN (SELECT name FROM pragma_table_info(?1,'main'))")) {
      query.bind(1, table).forEach(row -> columns.add(Sql.quote(row.text(0))));
    }
    return columns;
  }

  private long count(String schema, String table, String which) throws SQLException {
    try (Query exists =
        new Query(
            connection,
            "SELECT 1 FROM %s.sqlite_schema WHERE type='table' AND name=?1 COLLATE NOCASE"
                .formatted(schema))) {
      return exists.bind(1, table).number(0) == 0
          ? 0
          : Statements.number(
              connection,
              "SELECT count(*) FROM %s.%s s WHERE %s".formatted(schema, Sql.quote(table), which));
    }
  }
}
