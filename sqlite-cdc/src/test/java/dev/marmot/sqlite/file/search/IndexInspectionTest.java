package dev.marmot.sqlite.file.search;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.IndexState;
import dev.marmot.proto.v1.IndexState.Origin;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.FileSchemaReader;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TablePatterns;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class IndexInspectionTest {
  private static final String TABLE =
      "CREATE TABLE t(id INTEGER PRIMARY KEY, body); CREATE TABLE secret(id INTEGER PRIMARY KEY, body);";

  private static FileSchema schema(Connection connection) throws SQLException {
    TablePatterns excluded = TablePatterns.of(List.of("secret"));
    return FileSchemaReader.read(connection, new SchemaReader(excluded).read(connection), excluded);
  }

  private static IndexState inspect(String script) throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite::memory:");
        Statement statement = connection.createStatement()) {
      statement.executeUpdate(TABLE + script);
      return IndexInspection.of(connection, SearchIndex.all(schema(connection))).getIndexes(0);
    }
  }

  @Test
  void idsThatSqliteChooses_doNotCount_andNoContentTravels() throws SQLException {
    String index =
        """
        CREATE VIRTUAL TABLE f USING fts5(body);
        CREATE TRIGGER i AFTER INSERT ON t BEGIN
          INSERT INTO f(body) SELECT body FROM t WHERE rowid=new.rowid; END;
        """;
    IndexState one = inspect(index + "INSERT INTO t VALUES(1,'red'),(2,'blue')");
    IndexState other = inspect(index + "INSERT INTO t VALUES(2,'blue'),(1,'red')");
    assertThat(other).isEqualTo(one);
    assertThat(other.getOrigin()).isEqualTo(Origin.TRIGGERS);
    assertThat(other.getTablesList()).isEmpty();
  }

  @Test
  void indexOfAnExcludedTable_staysHere() throws SQLException {
    IndexState state =
        inspect(
            """
            CREATE VIRTUAL TABLE f USING fts5(body);
            CREATE TRIGGER i AFTER INSERT ON secret BEGIN INSERT INTO f VALUES(new.body); END;
            INSERT INTO secret VALUES(1,'password')
            """);
    assertThat(state.getOrigin()).isEqualTo(Origin.LOCAL);
    assertThat(state.getTablesList()).isEmpty();
  }

  @Test
  void indexOfAnExcludedTable_isNotDerivedAgain() throws SQLException {
    try (Connection connection = DriverManager.getConnection("jdbc:sqlite::memory:");
        Statement statement = connection.createStatement()) {
      statement.executeUpdate(
          TABLE
              + """
              CREATE VIRTUAL TABLE f USING fts5(body);
              CREATE TRIGGER i AFTER INSERT ON secret BEGIN INSERT INTO f VALUES(new.body); END;
              CREATE TRIGGER j AFTER INSERT ON t BEGIN INSERT INTO f VALUES(new.body); END;
              INSERT INTO secret VALUES(1,'password')
              """);
      OwnTable.META.create(connection);
      FileSchema schema = schema(connection);
      new IndexFollower(connection, schema).converted(schema, Set.of(), schema.tables().keySet());
      assertThat(Statements.text(connection, "SELECT body FROM f")).contains("password");
    }
  }

  @Test
  void contentBeyondTheLimit_isReportedInsteadOfSent() throws SQLException {
    IndexState state =
        inspect(
            "CREATE VIRTUAL TABLE f USING fts5(body, picture UNINDEXED, content='', contentless_unindexed=1);"
                + " INSERT INTO f VALUES('red', zeroblob(%d))"
                    .formatted(IndexInspection.MOST_BYTES));
    assertThat(state.getTablesList()).isEmpty();
    assertThat(state.getProblem()).contains("more than 8 MiB are not copied");
  }
}
