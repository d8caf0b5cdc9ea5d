package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.schema.SchemaText;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The hooks that are in a file: folded table name, then hook name to its text without {@link
 * IncrementSql}. Immutable.
 *
 * @param hooks tables without any hook are left out
 * @param late tables of which a trigger of the application is younger than a hook: SQLite fires the
 *     youngest first, and one that ends a statement by RAISE(FAIL) must not do so before the hooks
 *     have logged the row that stays
 */
record Census(Map<String, Map<String, String>> hooks, Set<String> late) {
  private static final Pattern HOOK = Pattern.compile(Sql.OWN_PREFIX + "[0-9]+_.*");
  private static final Pattern SPACE = Pattern.compile("\\s+");

  static Census read(Connection connection) throws SQLException {
    return SchemaText.of(connection).derived(Census.class, Census::of);
  }

  private static Census of(SchemaText text) {
    Map<String, Map<String, String>> hooks = new HashMap<>();
    Set<String> triggered = new HashSet<>();
    Set<String> late = new HashSet<>();
    for (SchemaText.Row row : text.rows()) {
      boolean trigger = row.kind() == SchemaText.Kind.TRIGGER;
      if (!trigger && row.kind() != SchemaText.Kind.INDEX) {
        continue;
      }
      String table = Sql.fold(row.table());
      if (row.own() && HOOK.matcher(row.name()).matches()) {
        hooks
            .computeIfAbsent(table, _ -> new HashMap<>())
            .put(row.name(), IncrementSql.without(row.sql()));
        if (trigger) {
          triggered.add(table);
        }
      } else if (trigger && triggered.contains(table)) {
        late.add(table);
      }
    }
    return new Census(hooks, late);
  }

  Map<String, String> of(String table) {
    return hooks.getOrDefault(Sql.fold(table), Map.of());
  }

  /** Whether a trigger of the application fires before the table's hooks. */
  boolean isLate(String table) {
    return late.contains(Sql.fold(table));
  }

  /** Whether exactly these hooks are on the table, and fire before all other triggers. */
  boolean matches(String table, Map<String, String> wanted) {
    Map<String, String> have = of(table);
    return !isLate(table)
        && have.keySet().equals(wanted.keySet())
        && wanted.keySet().stream().allMatch(name -> same(have, wanted, name));
  }

  Set<String> tables() {
    return hooks.keySet();
  }

  /**
   * White space aside, which RENAME changes when it rewrites our text, and the collation that
   * format 3 has named needlessly.
   */
  static boolean same(Map<String, String> have, Map<String, String> wanted, String name) {
    String is = have.get(name);
    String should = wanted.get(name);
    return is != null
        && should != null
        && (is.equals(should)
            || is.replace(" COLLATE BINARY=", "=").equals(should)
            || SPACE.matcher(is).replaceAll("").equals(SPACE.matcher(should).replaceAll("")));
  }
}
