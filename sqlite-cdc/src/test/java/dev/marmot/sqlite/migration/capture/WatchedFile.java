package dev.marmot.sqlite.migration.capture;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.FileSchemaReader;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.migration.apply.SchemaApplier;
import dev.marmot.sqlite.migration.apply.SchemaTarget;
import dev.marmot.sqlite.migration.apply.SchemaTransaction;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;

/**
 * Node 2's file, whose schema is watched, with its application, and a clock that stands. One
 * thread.
 */
final class WatchedFile implements AutoCloseable {
  static final Duration GAP = Duration.ofMillis(500);

  final Connection application;
  final Path path;
  MigrationWatch watch;

  /** Of the time of day. */
  Duration jump = Duration.ZERO;

  private final DatabaseFile file;
  private final Connection following;
  private Instant now = Instant.EPOCH;
  private long sent;
  private final StoreOptions options =
      new StoreOptions(
              "test", TablePatterns.NONE, 1, Duration.ofSeconds(1), () -> this.now.plus(this.jump))
          .withSteadyClock(() -> this.now)
          .withSchema(new SchemaPace(GAP))
          .withKeysOf(new KeyOwner(2, Set.of()));
  private int changes;

  WatchedFile(Path directory, String... schema) throws SQLException {
    path = directory.resolve("shop.db");
    application = DriverManager.getConnection("jdbc:sqlite:" + path);
    run("PRAGMA journal_mode=WAL");
    run("PRAGMA synchronous=OFF");
    run(schema);
    file = new DatabaseFile(path, Duration.ofSeconds(5));
    following = file.connect();
    Bookkeeping.create(application, new Random(1));
    var unused = hooks().install(application, false, 0);
    watch = open();
    watch.settled();
  }

  private MigrationWatch open() throws SQLException {
    MigrationWatch opened =
        MigrationWatch.open(
            file,
            hooks(),
            BookkeepingMemory.load(application, options.clock()),
            () -> true,
            options);
    opened.begin();

    return opened;
  }

  private static Hooks hooks() {
    return new Hooks(new SchemaReader(), () -> {}, Hooks.Gaps.COMPARED);
  }

  /** As when Marmot is stopped, and the application goes on. */
  void whileStopped(String... statements) throws SQLException {
    watch.close();
    run(statements);
    watch = open();
  }

  /** Installs hooks where they are missing. */
  void hook() throws SQLException {
    var unused = hooks().install(application, true, 0);
  }

  /** Writes as Marmot does when it applies rows of others: nothing of it stays logged. */
  void apply(String sql) throws SQLException {
    run("BEGIN IMMEDIATE");
    long newest = ChangeLog.newest(application);
    run("INSERT INTO __marmot_guard VALUES(1)", sql, "DELETE FROM __marmot_guard");
    run("DELETE FROM __marmot_change_log WHERE seq>" + newest, "COMMIT");
    watch.committed();
    assertThat(watch.settled()).isTrue();
  }

  /** The pending changes come back from the order log. */
  void order() throws SQLException {
    List<SchemaPart> parts = watch.known().pending().stream().map(SchemaCodec::encode).toList();
    become(SchemaTarget.of(Migration.of(new OrderedSchema(parts, 2, 0, 0))));
    changes = 0;
  }

  /** Whether Marmot itself has logged a key, given as in {@link #news}. */
  boolean wasResent(String key) throws SQLException {
    return Statements.number(
            application,
            "SELECT count(*) FROM __marmot_change_log WHERE tbl>=%d AND k0||''='%s'"
                .formatted(HookSql.RESENT, key.split(":", 2)[1]))
        > 0;
  }

  void become(SchemaTarget target) throws SQLException {
    try (SchemaTransaction change =
        new SchemaApplier(following, hooks(), options, watch).to(target)) {
      change.run();
    }
  }

  void run(String... statements) throws SQLException {
    for (String sql : statements) {
      Statements.execute(application, sql);
    }
  }

  /** Looks now, after so much time. */
  boolean looksSettledAfter(Duration time) throws SQLException {
    now = now.plus(time);
    return watch.settled();
  }

  /** Lets time pass until the schema is the known one; returns what is new to be sent. */
  List<String> settle() throws SQLException {
    pass();
    FileSchema schema =
        FileSchemaReader.read(
            application, new SchemaReader().read(application), TablePatterns.NONE);
    assertThat(watch.known().schema().saysSameAs(schema)).isTrue();
    return news();
  }

  /** The same where a table does not replicate although it is known. */
  List<String> settleWithout(String table) throws SQLException {
    pass();
    assertThat(watch.known().schema().table(table)).isPresent();
    return news();
  }

  private void pass() throws SQLException {
    for (int i = 0; i < 30 && !watch.settled(); i++) {
      now = now.plus(GAP);
    }
  }

  /** New schema changes in words, then the keys that are logged since the last call. */
  List<String> news() throws SQLException {
    List<String> news = new ArrayList<>();
    List<SchemaChange> pending = watch.known().pending();
    for (SchemaChange change : pending.subList(changes, pending.size())) {
      change.steps().forEach(step -> news.add(StepText.of(step)));
    }
    changes = pending.size();
    try (Query keys =
        new Query(
            application,
            """
            SELECT DISTINCT (SELECT tbl_name FROM sqlite_schema
                WHERE name GLOB '__marmot_' || (abs(l.tbl) % (1 << 40)) || '_[iud]')
              || ':' || k0 || ifnull(',' || k1, '')
            FROM __marmot_change_log l WHERE seq>?1 AND tbl<>0 AND tbl<1<<42 ORDER BY 1
            """)) {
      keys.bind(1, sent).forEach(row -> news.add(row.isNull(0) ? "?" : row.text(0)));
    }
    sent = ChangeLog.newest(application);
    return news;
  }

  @Override
  public void close() throws SQLException {
    watch.close();
    following.close();
    application.close();
  }
}
