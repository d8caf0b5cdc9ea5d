package dev.marmot.sqlite.upgrade;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SchemaEdit;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.file.triggers.BlockSql;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.SchemaText;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites the triggers for key blocks of formats 3 to 6, in the way of {@link OlderTexts}. The
 * blocks of format 3 stay until the cluster has settings. Stateless.
 */
final class OlderBlocks {
  private static final String OLDER_OBJECTS =
      "name IN ('__marmot__peek','__marmot__hop','__marmot__log','__marmot__insert','__marmot__move')";

  private static final Pattern CALL =
      Pattern.compile("INSERT INTO __marmot__insert VALUES\\((\\d+),NEW\\.(.+?),([01])\\);");

  private OlderBlocks() {}

  /** Does nothing to a file of this release. In a write transaction. */
  static void rewrite(Connection connection) throws SQLException {
    SchemaText text = SchemaText.of(connection);
    if (!text.has(BlockTable.NAME) || text.has("__marmot__check")) {
      return;
    }
    boolean isFormatThree = text.has("__marmot__peek");
    Collection<TableSchema> tables = new SchemaReader().read(connection).tables().values();
    SchemaEdit.run(connection, 1, () -> write(connection, tables));
    Statements.execute(connection, "UPDATE main.__marmot_schema SET cookie=cookie+1");
    if (isFormatThree) {
      Statements.execute(
          connection,
          "UPDATE main." + BlockTable.NAME + " SET given=0,peek=home-1,due=period+1-home,spot=0");
    }
  }

  /** Each call of formats 4 to 6 changes in its place, so the trigger's other statements stay. */
  private static void rewriteCalls(Connection connection) throws SQLException {
    Map<String, String> texts = new HashMap<>();
    try (Query query =
        new Query(
            connection,
            "SELECT name,tbl_name,sql FROM main.sqlite_schema WHERE name GLOB '__marmot_[0-9]*_[ix]'")) {
      query.forEach(
          row -> {
            Matcher call = CALL.matcher(row.text(2));
            if (call.find()) {
              long number = Long.parseLong(call.group(1));
              String present =
                  call.group(3).equals("0")
                      ? BlockSql.beforeInsert(number, row.text(1), call.group(2))
                      : BlockSql.afterInsert(number, call.group(2));
              texts.put(row.text(0), call.replaceFirst(Matcher.quoteReplacement(present + ";")));
            }
          });
    }
    try (Query update =
        new Query(connection, "UPDATE main.sqlite_schema SET sql=?2 WHERE name=?1")) {
      for (Map.Entry<String, String> text : texts.entrySet()) {
        update.bind(1, text.getKey()).bind(2, text.getValue()).update();
      }
    }
  }

  private static void write(Connection connection, Collection<TableSchema> tables)
      throws SQLException {
    Statements.execute(connection, "DELETE FROM main.sqlite_schema WHERE " + OLDER_OBJECTS);
    rewriteCalls(connection);
    try (Query insert =
            new Query(connection, "INSERT INTO main.sqlite_schema VALUES(?1,?2,?3,0,?4)");
        Query update =
            new Query(
                connection,
                "UPDATE main.sqlite_schema SET sql=?2 WHERE name=?1 AND instr(sql,?3)");
        Query delete = new Query(connection, "DELETE FROM main.sqlite_schema WHERE name=?1")) {
      for (BlockSql.Shared object : BlockSql.OBJECTS) {
        insert.bind(1, object.type()).bind(2, object.name()).bind(3, object.table());
        insert.bind(4, object.sql()).update();
      }
      update.bind(3, BlockTable.NAME);
      for (TableSchema table : tables) {
        if (table.numbering() == TableSchema.Numbering.BLOCKS) {
          Map<String, String> texts = HookSql.of(table);
          int changed = 0;
          for (String suffix : List.of("i", "x")) {
            String name = HookSql.name(table.id(), suffix);
            changed = update.bind(1, name).bind(2, texts.getOrDefault(name, "")).update();
          }
          if (changed > 0) {
            delete.bind(1, HookSql.name(table.id(), "qi")).update();
          }
        }
      }
    }
  }
}
