package dev.marmot.sqlite.machine.store;

import static dev.marmot.sqlite.schema.TablePatterns.NONE;
import static org.assertj.core.api.Assertions.assertThat;

import com.dynatrace.hash4j.hashing.HashValue128;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.content.TableScan;
import dev.marmot.sqlite.file.db.ValueFiles;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Large rows and keys in one file. */
@Tag("ci")
class LargeRowTest extends WithReplicas {

  private static final String SCHEMA = "CREATE TABLE t(k TEXT PRIMARY KEY, v, w)";

  /** What is pending is read in parts when it is much; the copy has none of it. */
  @Test
  void copyOfAFileWithALongBacklog_appliesWhatFollows() throws SQLException {
    Replica a = open(1, SCHEMA);
    a.run(
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i<6000)"
            + " INSERT INTO t SELECT i,i,i FROM n");
    try (StagedReplica staged = a.store.stage()) {
      assertThat(staged.leftOut()).hasSize(6000);
      CapturedChanges all = a.capture().orElseThrow();
      a.applyTo(staged.store(), all);
      assertThat(((SqliteSnapshot) staged.seal()).digests(NONE)).isEqualTo(a.store.digests());
    }
  }

  /**
   * Each value must come back bit for bit, also where it is no valid text, or has an odd length.
   */
  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16le"})
  void largeValues_arriveUnchanged_inAnyTable(String encoding) throws SQLException {
    String wide =
        IntStream.range(0, 300)
            .mapToObj(i -> "c" + i + " DEFAULT(randomblob(40000))")
            .collect(Collectors.joining(","));
    String[] schema = {
      "PRAGMA encoding='" + encoding + "'",
      SCHEMA,
      "CREATE TABLE r(v, w NUMERIC)",
      "CREATE TABLE o(k PRIMARY KEY, v) WITHOUT ROWID",
      "CREATE TABLE wide(id INTEGER PRIMARY KEY," + wide + ")"
    };
    Replica a = open(1, schema);
    Replica b = open(2, schema);
    for (Replica one : List.of(a, b)) {
      one.reopen(
          StoreOptions.defaults("n" + one.node)
              .withValueFiles(ValueFiles.in(directory.resolve("values"))));
    }
    a.run(
        "INSERT INTO t VALUES('x', randomblob(9000001), CAST(randomblob(9000000) AS TEXT)), ('y', NULL, zeroblob(65537))",
        "INSERT INTO r VALUES(NULL, hex(randomblob(40000))||'x'), (zeroblob(65536), 1.5)",
        "INSERT INTO o VALUES(x'00', randomblob(9000000))",
        "INSERT INTO wide(id) VALUES(1)");
    assertThat(Slicer.rawBytes(a.capture().orElseThrow().rows())).isLessThan(100_000);

    a.publish(b);
    assertThat(b.store.digests()).isEqualTo(a.store.digests());
  }

  @Test
  void hashInSlices_isTheHashOfTheWholeRow() throws SQLException {
    Replica a =
        open(
            1,
            "CREATE TABLE r(v,w)",
            "CREATE TABLE d(k TEXT PRIMARY KEY, __marmot_i, v)",
            "CREATE TABLE o(k, l TEXT COLLATE NOCASE, v, PRIMARY KEY(k,l)) WITHOUT ROWID");
    a.run(
        "INSERT INTO r VALUES(0,0),(randomblob(1000),hex(randomblob(517))),(1.5,zeroblob(101)),(1,2)",
        "INSERT INTO d"
            + " VALUES(hex(randomblob(200)),'é'||hex(randomblob(150)),NULL),(NULL,1,zeroblob(300))",
        "INSERT INTO o VALUES(x'00','Key',randomblob(100)),(1,'Key',randomblob(1001))");
    for (TableSchema table : new SchemaReader().read(a.application).tables().values()) {
      assertThat(hashes(a, table, 100)).isEqualTo(hashes(a, table, 1_000_000)).isNotEmpty();
    }
  }

  private static List<HashValue128> hashes(Replica replica, TableSchema table, int slice)
      throws SQLException {
    List<HashValue128> hashes = new ArrayList<>();
    try (TableScan scan = new TableScan(replica.application, table, slice)) {
      scan.forEach((row, hash) -> hashes.add(hash));
    }
    return hashes;
  }

  @Test
  void tooLargeKey_doesNotTravel_withAWarning() throws SQLException {
    Replica a = open(1, SCHEMA);
    Replica b = open(2, SCHEMA);
    a.run("INSERT INTO t VALUES(CAST(zeroblob(2000000) AS TEXT),1,1),('y',2,2)");
    a.publish(b);
    assertThat(b.query("SELECT k,v FROM t")).isEqualTo("y|2");
    assertThat(a.store.warnings()).anyMatch(w -> w.contains("over 1 MiB in a column"));
    a.run("INSERT INTO t VALUES('z',3,3)");
    a.publish(b);
    assertThat(b.query("SELECT count(*) FROM t")).isEqualTo("2");
  }
}
