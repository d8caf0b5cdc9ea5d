package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A schema without the new constraints that old rows could violate: the first stage of a migration
 * whose rows travel in several parts. Pure functions.
 *
 * <p>A follower converts a table before it writes the migration's rows. If the migration removes
 * duplicates and then adds a UNIQUE constraint, the conversion would meet all those duplicates. So
 * the first stage lacks the new UNIQUE constraints, STRICT and expression indexes, and the second
 * adds them after the rows.
 */
public final class RelaxedSchema {
  private RelaxedSchema() {}

  /**
   * Leaves out new UNIQUE constraints, STRICT, and new indexes that evaluate an expression.
   *
   * @param before the schema that other nodes have
   * @param tables ids of those to relax
   */
  public static FileSchema of(FileSchema schema, FileSchema before, Set<Long> tables) {
    Map<Long, MigratedTable> relaxed = new LinkedHashMap<>(schema.tables());
    List<SchemaObject> objects = new ArrayList<>(schema.objects());
    for (long id : tables) {
      MigratedTable was = before.tables().get(id);
      MigratedTable table = schema.tables().get(id);
      if (was != null && table != null) {
        if (!was.equals(table)) {
          TableText text = UniqueRules.withoutNew(table, was);
          String sql = (text.strict() && !staysStrict(was, table) ? text.lenient() : text).sql();
          relaxed.put(id, new MigratedTable(id, table.name(), sql, table.columns(), table.key()));
        }
        objects.removeIf(
            object ->
                object.table() == id
                    && mayRefuseRows(object)
                    && before.objects().stream()
                        .noneMatch(old -> old.table() == id && old.is(Kind.INDEX, object.name())));
      }
    }
    return new FileSchema(
        relaxed,
        objects,
        schema.userVersion(),
        schema.applicationId(),
        schema.usedIds(),
        schema.changes(),
        schema.version());
  }

  private static boolean staysStrict(MigratedTable was, MigratedTable table) {
    return TableText.parse(was.sql()).strict()
        && ColumnDeclarations.converted(was, table).isEmpty();
  }

  private static boolean mayRefuseRows(SchemaObject object) {
    List<Token> tokens = SqlTokens.of(object.sql());
    return object.kind() == Kind.INDEX
        && (tokens.get(1).is("UNIQUE")
            || tokens.stream().filter(token -> token.symbol('(') || token.symbol('>')).count() > 1);
  }
}
