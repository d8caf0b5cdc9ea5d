package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.schema.TableSchema.UserTrigger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What the schema does to the tables that do not replicate when another table is written.
 * Immutable.
 *
 * @param keys the foreign keys of those tables that have an action
 * @param triggers by the folded name of a replicated table, what its triggers do to them
 * @param leaking by the folded name of each of those tables, its triggers that write replicated
 *     ones
 */
public record LocalEffects(
    List<ForeignKey> keys,
    Map<String, List<Trigger>> triggers,
    Map<String, List<UserTrigger>> leaking) {
  public static final LocalEffects NONE = new LocalEffects(List.of(), Map.of(), Map.of());

  private static final Set<String> NO_ACTION = Set.of("NO ACTION", "RESTRICT");

  /**
   * The part of a trigger that writes those tables.
   *
   * @param head the text of its event
   * @param body with its condition
   */
  public record Trigger(UserTrigger.Event event, String head, String body) {}

  public static LocalEffects read(Connection connection, DatabaseSchema schema)
      throws SQLException {
    Catalog catalog = Catalog.read(connection);
    Set<String> shadows = catalog.shadows(connection);
    Set<String> local =
        catalog.userTables().stream()
            .filter(
                it ->
                    !catalog.virtual(it)
                        && !shadows.contains(Sql.fold(it))
                        && !schema.tables().containsKey(it))
            .map(Sql::fold)
            .collect(Collectors.toSet());
    if (local.isEmpty()) {
      return NONE;
    }
    List<ForeignKey> keys =
        ForeignKey.all(connection).stream()
            .filter(it -> local.contains(it.child()) && !it.to().contains(""))
            .filter(it -> acts(it.onDelete()) || acts(it.onUpdate()))
            .toList();
    Map<String, List<Trigger>> triggers = new HashMap<>();
    for (TableSchema table : schema.tables().values()) {
      for (UserTrigger trigger : table.userTriggers()) {
        if (!Collections.disjoint(TriggerSql.parse(trigger.sql()).writes(), local)) {
          triggers
              .computeIfAbsent(Sql.fold(table.name()), _ -> new ArrayList<>())
              .add(
                  new Trigger(
                      trigger.event(),
                      TriggerSql.eventText(trigger.sql()),
                      TriggerSql.writing(trigger.sql(), local::contains)));
        }
      }
    }
    return new LocalEffects(
        keys,
        triggers,
        local.stream().collect(Collectors.toMap(it -> it, it -> leaking(catalog, schema, it))));
  }

  private static List<UserTrigger> leaking(Catalog catalog, DatabaseSchema schema, String table) {
    List<UserTrigger> found = new ArrayList<>();
    for (Catalog.Entry entry : catalog.userTriggers(table)) {
      TriggerSql trigger = TriggerSql.parse(entry.sql());
      if (trigger.writes().stream().anyMatch(it -> schema.table(it).isPresent())) {
        found.add(
            new UserTrigger(
                entry.name(), entry.sql(), trigger.event(), false, List.of(), List.of()));
      }
    }
    return found;
  }

  /** Whether the action of a foreign key changes the child. */
  public static boolean acts(String action) {
    return !NO_ACTION.contains(action);
  }

  public List<ForeignKey> keysTo(String table) {
    return keys.stream().filter(it -> it.parent().equals(Sql.fold(table))).toList();
  }

  public List<Trigger> triggersOn(String table) {
    return triggers.getOrDefault(Sql.fold(table), List.of());
  }

  /** Whether writes of a table have any. */
  public boolean follow(String table) {
    return !(keys.isEmpty() && triggers.isEmpty())
        && !(keysTo(table).isEmpty() && triggersOn(table).isEmpty());
  }
}
