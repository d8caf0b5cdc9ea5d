package dev.marmot.sqlite.file.document;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The documents that the write-ahead log points to, against a comparison of all of them. */
final class WalRowidsTest {
  private static final List<String> TABLES = List.of("five", "four", "box");

  @TempDir Path directory;
  private final List<AutoCloseable> opened = new ArrayList<>();
  private final List<DocumentHashes> tables = new ArrayList<>();
  private Connection application;
  private Connection marmot;
  private Connection pin;
  private WalRowids wal;

  private Connection connect() throws SQLException {
    Connection connection = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("a.db"));
    opened.add(connection);
    run(connection, "PRAGMA synchronous=OFF; PRAGMA busy_timeout=0; PRAGMA wal_autocheckpoint=0");
    return connection;
  }

  private static void run(Connection connection, String script) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.executeUpdate(script);
    }
  }

  @BeforeEach
  void open() throws SQLException {
    application = connect();
    run(
        application,
        """
        PRAGMA page_size=512; PRAGMA auto_vacuum=FULL; PRAGMA journal_mode=WAL; PRAGMA cache_size=10;
        CREATE VIRTUAL TABLE five USING fts5(a, b UNINDEXED);
        CREATE VIRTUAL TABLE four USING fts4(a, b, notindexed=b);
        CREATE VIRTUAL TABLE box USING rtree(id, a, high, +b)
        """);
    marmot = connect();
    pin = connect();
    HashTable.create(marmot);
    for (TableSchema table : new SchemaReader().read(marmot).documents().values()) {
      tables.add(new DocumentHashes(marmot, table));
    }
    wal = new WalRowids(directory.resolve("a.db-wal"), connect());
    wal.follow(4);
    assertThat(wal.take().isAll()).isTrue();
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable part : opened) {
      part.close();
    }
  }

  /** Returns whether the rowids were narrowed. */
  private boolean look() throws SQLException {
    RowidRanges written = wal.take();
    run(marmot, "BEGIN IMMEDIATE");
    for (DocumentHashes table : tables) {
      long[] changed = table.changed(RowidRanges.all());
      assertThat(table.changed(written)).as(table.table().name()).isEqualTo(changed);
      for (long rowid : changed) {
        table.note(rowid, false);
      }
      assertThat(table.changed(RowidRanges.all())).isEmpty();
    }
    run(marmot, "COMMIT");
    return !written.isAll();
  }

  private static String write(Random random) {
    String table = TABLES.get(random.nextInt(TABLES.size()));
    long step = random.nextInt(6) == 0 ? 1L << 52 : 1;
    long first = (random.nextInt(400) - 100) * step;
    long last = first + (random.nextBoolean() ? 0 : random.nextInt(120)) * step;
    String where = " WHERE rowid BETWEEN %d AND %d".formatted(first, last);
    String text = "printf('%%.*c', %d, 'x')".formatted(random.nextInt(8) == 0 ? 1_500 : 30);
    boolean box = table.equals("box");
    return switch (random.nextInt(20)) {
      case 0 -> "DELETE FROM " + table;
      case 1, 2, 3, 4, 5 -> "DELETE FROM " + table + where;
      case 6, 7 -> "UPDATE %s SET a=%d%s".formatted(table, random.nextInt(9), where);
      // Of a long value this changes the last overflow page only.
      case 8, 9, 10 ->
          "UPDATE %s SET b=substr(b,2)||%d%s".formatted(table, random.nextInt(9), where);
      default ->
          ("WITH RECURSIVE s(i) AS (SELECT %d UNION ALL SELECT i+%d FROM s WHERE i<%d)"
                  + " REPLACE INTO %s(%s,a,b) SELECT i,%s%d,%s FROM s")
              .formatted(
                  first,
                  step,
                  last,
                  table,
                  box ? "id,high" : "rowid",
                  box ? "9," : "",
                  random.nextInt(9),
                  text);
    };
  }

  private void checkpoint(String mode) throws SQLException {
    run(application, "PRAGMA wal_checkpoint(" + mode + ")");
  }

  private void movePin() throws SQLException {
    Connection next = connect();
    run(next, "BEGIN; SELECT count(*) FROM sqlite_schema");
    wal.snapshotHeld(true);
    pin.close();
    pin = next;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4})
  @Tag("ci")
  void randomWrites_areAllFound(int seed) throws SQLException {
    Random random = new Random(seed);
    boolean pinned = seed % 2 == 0;
    if (seed == 3) {
      run(application, "PRAGMA journal_size_limit=20000");
    }
    int narrowed = 0;
    for (int round = 0; round < Integer.getInteger("rounds", 60); round++) {
      for (int steps = 1 + random.nextInt(5); steps > 0; steps--) {
        switch (random.nextInt(10)) {
          case 0, 1 -> checkpoint(random.nextInt(5) == 0 ? "TRUNCATE" : "PASSIVE");
          case 2 -> {
            run(application, "BEGIN;" + write(random));
            wal.snapshotHeld(pinned && round > 0); // it meets frames that are never committed
            run(application, "ROLLBACK");
          }
          default -> run(application, write(random));
        }
        if (pinned && (round == 0 || random.nextBoolean())) {
          movePin();
        }
      }
      narrowed += look() ? 1 : 0;
    }
    assertThat(narrowed).isGreaterThan(pinned ? 55 : 30);
  }

  @Test
  void restartWithoutSnapshot_isNarrowed_whileTheFormerEndIsThere() throws SQLException {
    run(application, "INSERT INTO five(rowid,a) VALUES(1,'one')");
    checkpoint("PASSIVE");
    run(application, "INSERT INTO four(rowid,a) VALUES(500,'two')");
    assertThat(look()).isTrue();

    run(application, "INSERT INTO five(rowid,a) VALUES(2,'three')");
    checkpoint("TRUNCATE");
    assertThat(look()).isFalse();
  }

  @Test
  void restartWithoutSnapshot_thatOverwritesTheFormerEnd_isNotNarrowed() throws SQLException {
    run(application, "INSERT INTO five(rowid,a) VALUES(1,'one')");
    checkpoint("PASSIVE");
    run(application, "INSERT INTO box VALUES(900,0,1,zeroblob(100000))");

    assertThat(look()).isFalse();
  }

  @Test
  void restartUnderSnapshot_isNarrowed() throws SQLException {
    checkpoint("TRUNCATE");
    movePin();
    assertThat(look()).isFalse();
    for (int round = 0; round < 3; round++) {
      movePin();
      checkpoint("PASSIVE");
      movePin();
      run(application, "INSERT INTO five(a) VALUES('one')");
      assertThat(look()).isTrue();
    }
  }

  @Test
  void largeDocument_countsToItsLastByte() throws SQLException {
    run(application, "INSERT INTO five(rowid,b) VALUES(1,printf('%.*c',5000000,'x'))");
    var unused = look();
    run(application, "UPDATE five SET b=substr(b,2)||'y'");
    DocumentHashes five =
        tables.stream().filter(it -> it.table().name().equals("five")).findAny().orElseThrow();
    assertThat(five.changed(wal.take())).containsExactly(1);
  }
}
