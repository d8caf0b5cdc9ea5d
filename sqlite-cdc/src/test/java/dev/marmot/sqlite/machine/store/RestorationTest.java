package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The rows of a copy come back by ordinary writes, which reach the other nodes. */
final class RestorationTest extends WithReplicas {
  private static final String[] SCHEMA = {
    "CREATE TABLE t(id INTEGER PRIMARY KEY, v)",
    "CREATE TABLE u(k TEXT PRIMARY KEY, email TEXT UNIQUE) WITHOUT ROWID",
    "CREATE TABLE audit(id INTEGER PRIMARY KEY, what)",
    "CREATE TRIGGER told AFTER UPDATE ON t BEGIN INSERT INTO audit(what) VALUES(NEW.v); END",
  };

  @Test
  void whatDiffers_isWritten_asTheApplicationWould() throws Exception {
    Replica a = open(1, SCHEMA);
    Replica b = open(2, SCHEMA);
    a.run("INSERT INTO t VALUES(1,'x'),(2,'x'),(3,'x')", "INSERT INTO u VALUES('a','1'),('b','2')");
    a.publish(b);
    Path copy = directory.resolve("copy.db");
    a.run("backup to '" + copy + "'");
    b.run(
        "UPDATE t SET v='y' WHERE id=1",
        "DELETE FROM t WHERE id=2",
        "INSERT INTO t VALUES(4,'new')",
        "UPDATE u SET email=NULL",
        "UPDATE u SET email='2' WHERE k='a'",
        "UPDATE u SET email='1' WHERE k='b'");
    b.publish(a);
    Map<String, Long> expected = Map.of("audit", 1L, "t", 3L, "u", 2L);
    assertThat(a.store.restore(SqliteSnapshot.ofCopy(copy), true)).isEqualTo(expected);
    assertThat(a.capture()).as("only counted").isEmpty();
    String logged = a.query("SELECT max(seq) FROM __marmot_change_log");
    assertThat(a.store.restore(SqliteSnapshot.ofCopy(copy), false)).isEqualTo(expected);
    assertThat(
            a.query(
                "SELECT count(*) FROM __marmot_change_log WHERE k0 IN ('a','b') AND (tbl<0 OR mark>4294967295) AND seq>"
                    + logged))
        .as("rows that swap a unique value are neither deleted nor inserted")
        .isEqualTo("0");
    List<RowImage> rows = a.capture().orElseThrow().rows();
    assertThat(rows).hasSize(6).allMatch(RowImage::over);
    a.publish(b);
    for (Replica replica : List.of(a, b)) {
      assertThat(replica.query("SELECT * FROM t")).isEqualTo("1|x\n2|x\n3|x");
      assertThat(replica.query("SELECT * FROM u")).isEqualTo("a|1\nb|2");
      assertThat(replica.query("SELECT count(*) FROM audit")).isEqualTo("0");
    }
    assertThat(a.store.restore(SqliteSnapshot.ofCopy(copy), true))
        .isEqualTo(Map.of("audit", 0L, "t", 0L, "u", 0L));
    a.run("UPDATE t SET v='z' WHERE id=1");
    assertThat(a.query("SELECT what FROM audit")).isEqualTo("z");
  }
}
