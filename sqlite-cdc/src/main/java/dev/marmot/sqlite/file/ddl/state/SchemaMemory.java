package dev.marmot.sqlite.file.ddl.state;

import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.triggers.TriggerMarker;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What is known of a file's schema, in the file itself. Pure functions of a connection. */
public final class SchemaMemory {
  /** The statement of {@link #hasPending}. */
  public static final String ANY_PENDING =
      "SELECT EXISTS(SELECT 1 FROM main.__marmot_schema_change)";

  private SchemaMemory() {}

  /** Empty when nobody has looked at the schema yet. */
  public static Optional<KnownFile> load(Connection connection) throws SQLException {
    Map<Long, Long> numbers = new HashMap<>();
    List<SchemaChange> pending = new ArrayList<>();
    List<KnownFile> found = new ArrayList<>();
    try (Query tables = new Query(connection, "SELECT id,number FROM main.__marmot_schema_table");
        Query changes =
            new Query(connection, "SELECT content FROM main.__marmot_schema_change ORDER BY id");
        Query schema =
            new Query(
                connection,
                "SELECT cookie,user_version,application_id,ordered,content"
                    + " FROM main.__marmot_schema")) {
      tables.forEach(
          row -> {
            numbers.put(row.number(0), row.number(1));
          });
      changes.forEach(row -> pending.add(SchemaCodec.decodeChange(row.bytes(0))));
      schema.forEach(
          row ->
              found.add(
                  new KnownFile(
                      new Header(row.number(0), (int) row.number(1), (int) row.number(2)),
                      SchemaCodec.decode(row.bytes(3)),
                      SchemaCodec.decode(row.bytes(4)),
                      numbers,
                      pending)));
    }
    return found.stream().findFirst();
  }

  /** Whether the file has schema changes that are not in the order log yet. */
  public static boolean hasPending(Connection connection) throws SQLException {
    return Statements.number(connection, ANY_PENDING) != 0;
  }

  /** Replaces what was known. In a transaction. */
  public static void save(Connection connection, KnownFile file) throws SQLException {
    TriggerMarker.advance(connection);
    for (String table : List.of("schema", "schema_table", "schema_change")) {
      Statements.execute(connection, "DELETE FROM main.__marmot_" + table);
    }
    try (Query schema =
            new Query(connection, "INSERT INTO main.__marmot_schema VALUES(0,?1,?2,?3,?4,?5,?6)");
        Query tables =
            new Query(connection, "INSERT INTO main.__marmot_schema_table VALUES(?1,?2)");
        Query changes =
            new Query(connection, "INSERT INTO main.__marmot_schema_change VALUES(NULL,?1)")) {
      schema
          .bind(1, file.header().cookie())
          .bind(2, file.header().userVersion())
          .bind(3, file.header().applicationId())
          .bind(4, file.schema().version())
          .bind(5, SchemaCodec.encode(file.schema()))
          .bind(6, SchemaCodec.encode(file.ordered()))
          .update();
      for (Map.Entry<Long, Long> table : file.numbers().entrySet()) {
        tables.bind(1, table.getKey()).bind(2, table.getValue()).update();
      }
      for (SchemaChange change : file.pending()) {
        changes.bind(1, SchemaCodec.encode(change).toByteArray()).update();
      }
    }
  }

  /** Vouches for the triggers of an unchanged file that a release without the marker wrote. */
  public static void markTriggers(Connection connection) throws SQLException {
    if (!TriggerMarker.recreated(connection).isEmpty()) {
      var unused =
          Waiting.immediately(
              connection,
              "mark the triggers",
              () -> {
                Header now = Header.read(connection);
                if (load(connection).filter(known -> known.header().equals(now)).isPresent()) {
                  TriggerMarker.advance(connection);
                }
                return true;
              });
    }
  }

  /** What a snapshot knows of its schema. */
  public static KnownFile ofSnapshot(Connection snapshot) throws SQLException {
    return load(snapshot)
        .orElseThrow(
            () ->
                new SqliteReplicationException(
                    "cannot read the snapshot's schema: it records none; take a new snapshot",
                    null));
  }

  /** Only Marmot has changed the file's schema, so the application's is still the known one. */
  public static void keepKnown(Connection connection) throws SQLException {
    Statements.execute(
        connection, "UPDATE main.__marmot_schema SET cookie=" + Header.read(connection).cookie());
  }
}
