package dev.marmot.sqlite.migration.capture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.ddl.SchemaAuthor;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectSet;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.file.ddl.state.MissingObjects;
import dev.marmot.sqlite.file.ddl.state.MissingObjects.Missing;
import dev.marmot.sqlite.file.ddl.state.SchemaHistory;
import dev.marmot.sqlite.file.ddl.state.SchemaHistory.Made;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.migration.apply.LostText;
import dev.marmot.sqlite.migration.apply.SchemaTarget;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is told of schema changes of other nodes, once they are made here. */
class FollowedChangesTest {
  private static final String SCHEMA = "CREATE TABLE t(id INTEGER PRIMARY KEY, a, b)";

  @TempDir Path directory;
  private WatchedFile file;
  private SchemaAuthor other;
  private long position;

  @BeforeEach
  void open() throws SQLException {
    file = new WatchedFile(directory, SCHEMA);
    other = new SchemaAuthor(2, SCHEMA);
  }

  @AfterEach
  void close() throws SQLException {
    file.close();
    other.close();
  }

  private OrderedSchema follow(SchemaChange change) throws SQLException {
    OrderedSchema ordered =
        new OrderedSchema(List.of(SchemaCodec.encode(change)), 2, -1, ++position);
    file.become(SchemaTarget.of(Migration.of(ordered)));
    return ordered;
  }

  private List<String> history() throws SQLException {
    return SchemaHistory.newest(file.application, 100).stream().map(Made::change).toList();
  }

  @Test
  void history_hasEachChangeOnce() throws SQLException {
    OrderedSchema first = follow(other.change("CREATE TABLE u(x)"));
    file.become(SchemaTarget.of(Migration.of(first))); // as after a crash
    follow(other.change("ALTER TABLE t ADD COLUMN c"));
    assertThat(history()).containsExactly("create table u(x)", "alter table t: add c");
    assertThat(SchemaHistory.newest(file.application, 1))
        .containsExactly(new Made(2, 2, 0, "alter table t: add c"));
  }

  @Test
  void history_isBounded() throws SQLException {
    for (int version = 1; version <= SchemaHistory.MOST + 2; version++) {
      OrderedSchema by = new OrderedSchema(List.of(), 1, 0, version);
      SchemaHistory.add(file.application, () -> Instant.EPOCH, by, "user_version");
    }
    assertThat(SchemaHistory.newest(file.application, Integer.MAX_VALUE))
        .hasSize(SchemaHistory.MOST)
        .first()
        .extracting(Made::position)
        .isEqualTo(3L);
  }

  @Test
  void textThatGaveWay_isInTheConflictLog() throws SQLException {
    follow(other.change("ALTER TABLE t DROP COLUMN b"));
    try (SchemaAuthor late = new SchemaAuthor(3, SCHEMA)) {
      follow(late.change("CREATE INDEX i ON t(b)"));
    }
    List<LoggedConflict> conflicts = ConflictLog.of(file.application, LostText.TABLE, 2);
    assertThat(conflicts).hasSize(1);
    assertThat(conflicts.get(0).conflict().losingOrigin()).isEqualTo(2);
    assertThat(conflicts.get(0).conflict().losing().key()).containsExactly(text("i"));
    assertThat(conflicts.get(0).conflict().losing().values())
        .contains(text("CREATE INDEX i ON t(b)"));
  }

  private static SqliteValue text(String text) {
    return new SqliteValue.Text(text.getBytes(StandardCharsets.UTF_8));
  }

  /** The application of another node has a module that the SQLite in Marmot lacks. */
  @Test
  void objectThatCannotBeCreated_isMissing_andNobodyDropsIt() throws SQLException {
    String sql = "CREATE VIRTUAL TABLE x USING nowhere(a)";
    SchemaObject object = new SchemaObject(Kind.VIRTUAL_TABLE, "x", 0, sql);
    long version = file.watch.known().ordered().version();
    follow(new SchemaChange(7, version, position, List.of(new ObjectSet(object))));
    assertThat(MissingObjects.list(file.application))
        .containsExactly(new Missing("table", "x", "no such module: nowhere", 0));

    file.run("CREATE TABLE y(a)");
    assertThat(file.news()).isEmpty();
    while (!file.watch.settled()) {
      file.looksSettledAfter(WatchedFile.GAP);
    }
    assertThat(file.news()).containsExactly("create y(a)");
    assertThat(file.watch.known().schema().objects()).containsExactly(object);
  }

  /** The SQLite in Marmot can neither open nor create it. */
  @Test
  void virtualTableOfAnUnknownModule_isToldToOthers() throws SQLException {
    file.run("PRAGMA writable_schema=ON");
    file.run(
        "INSERT INTO sqlite_schema VALUES('table','x','x',0,'CREATE VIRTUAL TABLE x USING m(a)')");
    file.run("PRAGMA writable_schema=RESET", "CREATE TABLE y(a)");
    assertThat(file.settle()).containsExactly("create y(a)", "set virtual_table x");
  }

  @Test
  void missingObject_thatCanBeCreatedNow_isThere() throws SQLException {
    String sql = "CREATE VIRTUAL TABLE x USING fts5(a)";
    SchemaObject object = new SchemaObject(Kind.VIRTUAL_TABLE, "x", 0, sql);
    long version = file.watch.known().ordered().version();
    follow(new SchemaChange(7, version, position, List.of(new ObjectSet(object))));
    file.run("DROP TABLE x", "INSERT INTO __marmot_schema_missing VALUES('table','x','as if',0)");
    while (!file.watch.settled()) {
      file.looksSettledAfter(WatchedFile.GAP);
    }
    assertThat(MissingObjects.list(file.application)).hasSize(1);
    file.become(SchemaTarget.recorded(position, position));
    assertThat(MissingObjects.list(file.application)).isEmpty();
    file.run("INSERT INTO x VALUES('there')");
  }
}
