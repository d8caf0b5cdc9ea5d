package dev.marmot.sqlite.apply.backup;

import dev.marmot.sqlite.apply.backup.DeclaredObjects.Declared;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * What has to be dropped and created to give a file the schema of a backup. A dry run and the
 * restore itself both use it, so they agree. Confined to one thread.
 */
public final class RestorePlan {
  private final DeclaredObjects live;
  private final DeclaredObjects backup;
  private final List<Declared> dropped = new ArrayList<>();
  private final List<Declared> created = new ArrayList<>();
  private final Map<String, Long> header = new TreeMap<>();
  private final Map<String, Long> wholeTables = new TreeMap<>();

  private RestorePlan(DeclaredObjects live, DeclaredObjects backup) {
    this.live = live;
    this.backup = backup;
  }

  /**
   * @param replaced tables that are replaced even if their definitions are equal
   */
  static RestorePlan of(
      Connection live, Connection backup, TablePatterns excluded, Set<String> replaced)
      throws SQLException {
    RestorePlan plan =
        new RestorePlan(
            DeclaredObjects.read(live, excluded), DeclaredObjects.read(backup, excluded));
    plan.compare(replaced.stream().map(Sql::fold).collect(Collectors.toSet()));
    plan.count(live, plan.dropped);
    plan.count(backup, plan.created);
    return plan;
  }

  private void compare(Set<String> replaced) {
    Set<String> names = new LinkedHashSet<>(backup.groups().keySet());
    names.addAll(live.groups().keySet());
    names.removeIf(name -> !live.replicates(name) && !backup.replicates(name));
    // A search index and the tables that feed it must be of one moment, so they go together.
    boolean search =
        names.stream()
            .filter(name -> isIndexed(name) || live.isVirtual(name) || backup.isVirtual(name))
            .anyMatch(
                name ->
                    replaced.contains(name)
                        || hasOtherDefinition(name)
                        || differ(name, Declared::isTrigger));
    for (String name : names) {
      if (replaced.contains(name) || hasOtherDefinition(name) || (search && isIndexed(name))) {
        dropped.addAll(live.group(name));
        created.addAll(backup.group(name));
      } else {
        // Triggers fire in an order that depends on their places, so all of them are replaced.
        boolean triggers = differ(name, Declared::isTrigger);
        addDiffering(live.group(name), backup.group(name), triggers, dropped);
        addDiffering(backup.group(name), live.group(name), triggers, created);
      }
    }
    header.putAll(backup.header());
    header.entrySet().removeAll(live.header().entrySet());
  }

  /** Whether it is a virtual table that triggers maintain, or a table with such triggers. */
  private boolean isIndexed(String name) {
    return live.indexed().contains(name)
        || backup.indexed().contains(name)
        || (backup.isVirtual(name) && !backup.unreplicated().contains(name));
  }

  /** The present rows may violate a UNIQUE index of the backup, so that counts, too. */
  private boolean hasOtherDefinition(String name) {
    return differ(name, it -> it.type().equals("table") || it.type().equals("view"))
        || backup.group(name).stream()
            .anyMatch(it -> it.isUniqueIndex() && !live.group(name).contains(it));
  }

  private boolean differ(String name, Predicate<Declared> which) {
    return !live.group(name).stream()
        .filter(which)
        .toList()
        .equals(backup.group(name).stream().filter(which).toList());
  }

  private static void addDiffering(
      List<Declared> from, List<Declared> other, boolean allTriggers, List<Declared> to) {
    from.stream()
        .filter(it -> !other.contains(it) || (allTriggers && it.isTrigger()))
        .forEach(to::add);
  }

  private void count(Connection file, List<Declared> objects) throws SQLException {
    for (Declared table : objects) {
      if (table.isOrdinaryTable()) {
        String count = "SELECT count(*) FROM main." + Sql.quote(table.name());
        wholeTables.merge(table.name(), Statements.number(file, count), Math::max);
      }
    }
  }

  /** Each table or view comes before its indexes and triggers. */
  List<Declared> dropped() {
    return dropped;
  }

  /** Each table or view comes before its indexes and triggers. */
  List<Declared> created() {
    return created;
  }

  /** The pragmas that get another value. */
  Map<String, Long> header() {
    return header;
  }

  /** The changes in words, such as {@code drop table tags}; empty when the schemas are equal. */
  public List<String> changes() {
    List<String> words = new ArrayList<>();
    for (Declared object : dropped) {
      if (!names(created, object)) {
        words.add("drop %s %s".formatted(object.type(), object.name()));
      }
    }
    for (Declared object : created) {
      String verb = names(dropped, object) ? "replace" : "create";
      words.add("%s %s %s".formatted(verb, object.type(), object.name()));
    }
    header.forEach((pragma, value) -> words.add("set %s to %d".formatted(pragma, value)));
    return words;
  }

  private static boolean names(List<Declared> objects, Declared one) {
    return objects.stream()
        .anyMatch(it -> it.type().equals(one.type()) && it.name().equals(one.name()));
  }

  /**
   * The rows that the restore changes, by table. All rows count in a table that is dropped, created
   * or replaced: for a replaced one, those of the larger side.
   *
   * @param differing the result of comparing the other tables row by row
   */
  public Map<String, Long> rows(Map<String, Long> differing) {
    Map<String, Long> rows = new TreeMap<>(differing);
    rows.putAll(wholeTables);
    return rows;
  }
}
