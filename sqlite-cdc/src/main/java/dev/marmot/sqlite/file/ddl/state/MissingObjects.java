package dev.marmot.sqlite.file.ddl.state;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Objects of the schema that this file lacks, because the SQLite in Marmot has no such module,
 * function, collation or tokenizer, or because they depend on an object that is missing. They are
 * tried again with each schema change. Pure functions of a connection.
 */
public final class MissingObjects {
  private static final Logger log = LoggerFactory.getLogger(MissingObjects.class);

  private static final String MADE =
      "EXISTS(SELECT 1 FROM main.sqlite_schema AS s WHERE s.type=h.type"
          + " AND s.name=h.name COLLATE NOCASE)";

  private MissingObjects() {}

  /**
   * One of them. Immutable.
   *
   * @param type as in {@code sqlite_schema}
   * @param reason what SQLite says
   */
  public record Missing(String type, String name, String reason, long sinceMillis) {
    boolean isOf(SchemaObject object) {
      return type.equals(object.type()) && name.equals(object.name());
    }
  }

  /** Those that are still missing. */
  public static List<Missing> list(Connection connection) throws SQLException {
    List<Missing> found = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT type,name,reason,time FROM main.__marmot_schema_missing AS h WHERE NOT "
                + MADE
                + " ORDER BY time,type,name")) {
      query.forEach(
          row -> found.add(new Missing(row.text(0), row.text(1), row.text(2), row.number(3))));
    }
    return found;
  }

  /**
   * Those that stay although they are missing, because nobody dropped them. An index does not when
   * its table has other names now: nothing here can tell how it would read.
   *
   * @param known the file's schema before its application changed it
   * @param now tables by id
   */
  public static List<SchemaObject> staying(
      Connection connection, FileSchema known, Map<Long, MigratedTable> now) throws SQLException {
    List<Missing> held = list(connection);
    return known.objects().stream()
        .filter(object -> held.stream().anyMatch(h -> h.isOf(object)))
        .filter(
            object ->
                object.table() == 0
                    || hasSameNames(known.tables().get(object.table()), now.get(object.table())))
        .toList();
  }

  /**
   * What stays in the common schema of a table that no longer replicates in this file: the indexes
   * and triggers that it had and still has, so that other nodes keep them. New indexes count, too,
   * if the table is as known: other nodes create them or name them as missing.
   */
  public static List<SchemaObject> ofRefused(
      Connection connection, FileSchema known, MigratedTable table) throws SQLException {
    List<SchemaObject> objects = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT type='index',name,sql,EXISTS(SELECT 1 FROM main.sqlite_schema WHERE sql=?2)"
                + " FROM main.sqlite_schema WHERE tbl_name=?1 COLLATE NOCASE AND type<>'table'"
                + " AND sql NOT NULL ORDER BY rowid")) {
      query
          .bind(1, table.name())
          .bind(2, table.sql())
          .forEach(
              row -> {
                Kind kind = row.number(0) != 0 ? Kind.INDEX : Kind.TRIGGER;
                SchemaObject object = new SchemaObject(kind, row.text(1), table.id(), row.text(2));
                boolean newIndex =
                    kind == Kind.INDEX && row.number(3) != 0 && !Sql.isOwn(object.name());
                if (newIndex || known.objects().contains(object)) {
                  objects.add(object);
                }
              });
    }
    return objects;
  }

  private static boolean hasSameNames(@Nullable MigratedTable was, @Nullable MigratedTable is) {
    return was != null
        && is != null
        && was.name().equals(is.name())
        && was.columns().stream()
            .allMatch(
                old -> is.column(old.id()).filter(c -> c.name().equals(old.name())).isPresent());
  }

  /** Notes what could not be created. In the transaction of the conversion. */
  public static void replace(
      Connection connection, InstantSource clock, Map<SchemaObject, String> held)
      throws SQLException {
    List<Missing> before = list(connection);
    Statements.execute(connection, "DELETE FROM main.__marmot_schema_missing");
    try (Query add =
        new Query(
            connection,
            "INSERT OR REPLACE INTO main.__marmot_schema_missing VALUES(?1,?2,?3,?4)")) {
      for (Map.Entry<SchemaObject, String> entry : held.entrySet()) {
        SchemaObject object = entry.getKey();
        Optional<Missing> same = before.stream().filter(h -> h.isOf(object)).findFirst();
        if (same.isEmpty()) {
          log.atWarn()
              .addKeyValue("object", object.name())
              .addKeyValue("reason", entry.getValue())
              .log("part of a schema change cannot be made here");
        }
        add.bind(1, object.type()).bind(2, object.name()).bind(3, entry.getValue());
        add.bind(4, same.map(Missing::sinceMillis).orElseGet(clock::millis)).update();
      }
    }
  }

  /** The application has created some itself. */
  public static void forgetMade(Connection connection) throws SQLException {
    Statements.execute(connection, "DELETE FROM main.__marmot_schema_missing AS h WHERE " + MADE);
  }
}
