package dev.marmot.sqlite.migration.apply;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaAuthor;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.search.IndexFollower;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.schema.SchemaReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.sqlite.ProgressHandler;

/** A file with hooks and rows that gets the schema of an author elsewhere. Confined to its test. */
final class ConvertedFile implements AutoCloseable, RowsWithoutRoom {
  final Path path;
  final Connection connection;
  final SchemaAuthor author;
  final List<String> removed = new ArrayList<>();
  final List<String> pending = new ArrayList<>();

  /** Of SQLite's virtual machine, in the transactions of the conversions; nearly. */
  long lockedInstructions;

  private final Hooks hooks = new Hooks(new SchemaReader());
  private FileSchema schema;
  private String writes = "";
  private String writesBehind = "";
  private Duration most = Duration.ofHours(1);

  /** Both begin with this schema; statements are separated by two semicolons. */
  ConvertedFile(Path directory, String sql) throws Exception {
    path = Files.createFile(directory.resolve("app.db"));
    connection = new DatabaseFile(path, Duration.ofSeconds(5)).connect();
    Statements.execute(connection, "PRAGMA journal_mode=WAL");
    Statements.execute(connection, "PRAGMA synchronous=OFF");
    execute(sql);
    hooks.install(connection, false, 0);
    author = new SchemaAuthor(1, sql);
    schema = SchemaAuthor.read(connection);
  }

  FileSchema schema() {
    return schema;
  }

  void execute(String sql) throws SQLException {
    for (String statement : sql.split(";;", -1)) {
      if (!statement.isBlank()) {
        Statements.execute(connection, statement);
      }
    }
  }

  /** The author changes its schema, and this file follows. */
  Map<SchemaObject, String> follow(String sql, String... renames) throws SQLException {
    author.change(sql, renames);
    return convert(author.schema());
  }

  /** From now on even small tables are filled beforehand, while this writes to them. */
  void prepare(String sql) {
    writes = sql;
    most = Duration.ZERO;
  }

  /** What to write behind each conversion, while the old tables are still there. */
  void behind(String sql) {
    writesBehind = sql;
  }

  /** Converts the file and checks what must hold after every conversion. */
  Map<SchemaObject, String> convert(FileSchema to) throws SQLException {
    Map<SchemaObject, String> held;
    Statements.trustRows(connection);
    Preparation prepared = Preparation.run(connection, this::write, schema, to, most, true);
    execute(writes);
    Statements.execute(connection, "BEGIN IMMEDIATE");
    ProgressHandler.setHandler(
        connection,
        100,
        new ProgressHandler() {
          @Override
          protected int progress() {
            lockedInstructions += 100;
            return 0;
          }
        });
    boolean done = false;
    try {
      FileSchema now = prepared.takeOver();
      SchemaConversion.Converted file = SchemaConversion.convert(connection, hooks, now, to, this);
      held = file.held();
      OwnTable.META.create(connection);
      new IndexFollower(connection, to).converted(schema, file.created(), file.thinned());
      Statements.execute(connection, "COMMIT");
      done = true;
    } finally {
      ProgressHandler.clearHandler(connection);
      if (!done) {
        Statements.execute(connection, "ROLLBACK");
      }
    }
    schema = to;
    execute(writesBehind);
    Preparation.clean(connection, this::write, most);
    assertThat(query("PRAGMA integrity_check")).containsExactly("ok");
    FileSchema now = SchemaAuthor.read(connection);
    assertThat(texts(now)).isEqualTo(texts(to));
    assertThat(now.saysSameAs(to)).isEqualTo(held.isEmpty());
    assertThat(hooks.current(connection, new SchemaReader().read(connection))).isTrue();
    assertThat(
            query(
                "SELECT name FROM sqlite_schema WHERE name GLOB '__marmot_old*' OR name GLOB"
                    + " '__marmot_new*'"))
        .isEmpty();
    return held;
  }

  private <T> T write(String what, Waiting.Action<T> action) throws SQLException {
    return Waiting.immediately(connection, what, action);
  }

  private static List<String> texts(FileSchema schema) {
    return schema.tables().values().stream().map(MigratedTable::sql).sorted().toList();
  }

  List<String> query(String sql) throws SQLException {
    return query(connection, sql);
  }

  static List<String> query(Connection connection, String sql) throws SQLException {
    List<String> values = new ArrayList<>();
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      while (rows.next()) {
        values.add(String.valueOf(rows.getString(1)));
      }
    }
    return values;
  }

  @Override
  public Claim claim(MigratedTable table, List<SqliteValue> key) {
    String text = text(key.get(0));
    return new Claim(
        pending.contains(text) ? Standing.PENDING : Standing.UNSEEN, 0, text.hashCode());
  }

  @Override
  public void removed(
      MigratedTable table, List<SqliteValue> key, List<SqliteValue> row, String reason) {
    List<String> columns = table.columns().stream().map(MigratedColumn::name).toList();
    removed.add(table.name() + columns + "=" + row.stream().map(ConvertedFile::text).toList());
  }

  private static String text(SqliteValue value) {
    if (value instanceof SqliteValue.Int number) {
      return String.valueOf(number.value());
    }
    return value instanceof SqliteValue.Text text ? new String(text.bytes(), UTF_8) : "" + value;
  }

  @Override
  public void close() throws SQLException {
    author.close();
    connection.close();
  }
}
