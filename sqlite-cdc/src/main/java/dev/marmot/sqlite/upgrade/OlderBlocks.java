package dev.marmot.sqlite.upgrade;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SchemaEdit;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.file.triggers.BlockSql;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/**
 * Rewrites the triggers for key blocks of format 3, in the way of {@link OlderTexts}. The blocks
 * themselves stay until the cluster has settings. Stateless.
 */
final class OlderBlocks {
  private static final String OLDER_TRIGGERS = "name IN ('__marmot__peek','__marmot__hop')";

  private OlderBlocks() {}

  /** Does nothing to a file of this release. In a write transaction. */
  static void rewrite(Connection connection) throws SQLException {
    if (Statements.number(
            connection,
            "SELECT count(*) FROM main.sqlite_schema WHERE tbl_name='%s' AND %s"
                .formatted(BlockTable.NAME, OLDER_TRIGGERS))
        == 0) {
      return;
    }
    Collection<TableSchema> tables = new SchemaReader().read(connection).tables().values();
    SchemaEdit.run(connection, 1, () -> write(connection, tables));
    Statements.execute(connection, "UPDATE main.__marmot_schema SET cookie=cookie+1");
    Statements.execute(
        connection,
        "UPDATE main." + BlockTable.NAME + " SET given=0,peek=home-1,due=period+1-home,spot=0");
  }

  private static void write(Connection connection, Collection<TableSchema> tables)
      throws SQLException {
    Statements.execute(connection, "DELETE FROM main.sqlite_schema WHERE " + OLDER_TRIGGERS);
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
