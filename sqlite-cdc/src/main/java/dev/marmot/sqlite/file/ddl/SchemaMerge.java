package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.ddl.SchemaChange.HeaderNumber;
import dev.marmot.sqlite.file.ddl.SchemaChange.NumberSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectDropped;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.Step;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableAltered;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableCreated;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableDropped;
import dev.marmot.sqlite.schema.Sql;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What a schema becomes by a change: the same on every node that does it to the same schema.
 * Confined to one call of {@link #apply}.
 *
 * <p>A change that was made on this very schema is taken to the letter. Otherwise others changed
 * the schema at the same time, and each step means only what its author changed
 * (docs/internals/schema.md#changes-at-the-same-time).
 */
public final class SchemaMerge {
  private final FileSchema schema;
  private final boolean concurrent;
  private final Map<Long, MigratedTable> tables;
  private final List<SchemaObject> objects;
  private final List<SchemaConflict> conflicts = new ArrayList<>();

  /** Tables that the change creates or alters, where others changed the schema, too. */
  private final Set<Long> set = new LinkedHashSet<>();

  private int userVersion;
  private int applicationId;

  private SchemaMerge(FileSchema schema, boolean concurrent) {
    this.schema = schema;
    this.concurrent = concurrent;
    this.tables = new LinkedHashMap<>(schema.tables());
    this.objects = new ArrayList<>(schema.objects());
    this.userVersion = schema.userVersion();
    this.applicationId = schema.applicationId();
  }

  /**
   * The schema, and what is not in it although an application made it so. Immutable.
   *
   * @param conflicts empty unless others changed the schema at the same time
   */
  public record Merged(FileSchema schema, List<SchemaConflict> conflicts) {
    public Merged {
      conflicts = List.copyOf(conflicts);
    }
  }

  /** One change after all those that the schema contains. */
  public static Merged apply(SchemaChange change, FileSchema schema) {
    if (schema.changes().contains(change.id())) {
      return new Merged(schema, List.of());
    }
    SchemaMerge merge = new SchemaMerge(schema, schema.version() != change.base());
    change.steps().forEach(merge::step);
    return merge.result(change);
  }

  /** Several, in order: for example those of this file that are not ordered yet. */
  public static Merged fold(FileSchema schema, List<SchemaChange> changes) {
    FileSchema folded = schema;
    List<SchemaConflict> conflicts = new ArrayList<>();
    for (SchemaChange change : changes) {
      Merged merged = apply(change, folded);
      folded = merged.schema();
      conflicts.addAll(merged.conflicts());
    }
    return new Merged(folded, conflicts);
  }

  /**
   * Tables whose rows the author of a change must send once it is ordered, because others changed
   * them differently at the same time: what a change makes of a row depends on those before it, and
   * what others dropped only the author still has.
   *
   * @param schema the common one before the change
   */
  public static Set<Long> changedByBoth(SchemaChange change, FileSchema schema) {
    Set<Long> tables = new HashSet<>();
    for (Step step : change.steps()) {
      if (step instanceof TableAltered altered) {
        MigratedTable common = schema.tables().get(altered.after().id());
        boolean known =
            altered.before().equals(common)
                || altered.after().equals(common)
                || (common != null
                    && TableMerge.commute(altered.before(), altered.after(), common));
        if (!known || hadOthers(common, altered, schema)) {
          tables.add(altered.after().id());
        }
      } else if (step instanceof TableCreated created) {
        long id = created.table().id();
        MigratedTable common = schema.tables().get(id);
        if (common == null ? schema.usedIds().contains(id) : !common.equals(created.table())) {
          tables.add(id);
        }
      }
    }
    return tables;
  }

  /** Whether others had a column that is new for the author, and dropped it. */
  private static boolean hadOthers(
      @Nullable MigratedTable common, TableAltered altered, FileSchema schema) {
    return common != null
        && altered.after().columns().stream()
            .filter(c -> altered.before().column(c.id()).isEmpty())
            .anyMatch(c -> common.column(c.id()).isEmpty() && schema.usedIds().contains(c.id()));
  }

  private Merged result(SchemaChange change) {
    if (concurrent) {
      for (long id : set) {
        MigratedTable table = tables.get(id);
        if (table != null) {
          takeName(table);
        }
      }
      remove(
          object -> object.table() != 0 && !tables.containsKey(object.table()),
          object -> "its table was dropped");
      objects.replaceAll(this::underName);
      try (ScratchDatabase scratch = new ScratchDatabase()) {
        Map<SchemaObject, String> misfits = scratch.misfits(schema(change));
        remove(misfits::containsKey, object -> String.valueOf(misfits.get(object)));
      } catch (SQLException e) {
        throw SqliteReplicationException.cannot("join schema changes", e);
      }
    }
    return new Merged(schema(change), conflicts);
  }

  /** Others may have given its table another name. */
  private SchemaObject underName(SchemaObject object) {
    MigratedTable table = tables.get(object.table());
    return table == null
        ? object
        : new SchemaObject(
            object.kind(),
            object.name(),
            object.table(),
            ObjectText.on(object.sql(), table.name()));
  }

  /** What names a column or a table that others dropped or renamed cannot stay. */
  private void remove(Predicate<SchemaObject> which, Function<SchemaObject, String> why) {
    for (SchemaObject object : objects) {
      if (which.test(object)) {
        conflicts.add(new SchemaConflict(object.name(), object.sql(), why.apply(object)));
      }
    }
    objects.removeIf(which);
  }

  private FileSchema schema(SchemaChange change) {
    Set<Long> changes = new HashSet<>(schema.changes());
    changes.add(change.id());
    return new FileSchema(
        tables,
        objects,
        userVersion,
        applicationId,
        schema.usedIds(),
        changes,
        FileSchema.versionWith(schema.version(), change.id()));
  }

  private void step(Step step) {
    if (step instanceof TableCreated created) {
      set(null, created.table());
    } else if (step instanceof TableAltered altered) {
      set(altered.before(), altered.after());
    } else if (step instanceof TableDropped dropped) {
      tables.remove(dropped.table());
      objects.removeIf(object -> object.table() == dropped.table());
    } else if (step instanceof ObjectSet set) {
      set(set.object());
    } else if (step instanceof ObjectDropped dropped) {
      objects.removeIf(object -> object.is(dropped.kind(), dropped.name()));
    } else if (step instanceof NumberSet set) {
      if (set.number() == HeaderNumber.USER_VERSION) {
        userVersion = set.value();
      } else {
        applicationId = set.value();
      }
    }
  }

  private void set(@Nullable MigratedTable before, MigratedTable after) {
    MigratedTable current = tables.get(after.id());
    if (!concurrent) {
      tables.put(after.id(), after);
      return;
    }
    if (current == null && before != null) {
      conflicts.add(
          new SchemaConflict(after.name(), "", "it was dropped, but also changed: it is back"));
    }
    MigratedTable merged =
        current == null || current.equals(before)
            ? after
            : TableMerge.merge(before, after, current, conflicts::add);
    tables.put(merged.id(), merged);
    set.add(merged.id());
  }

  /** The later one gets a name that two tables claim. */
  private void takeName(MigratedTable table) {
    for (MigratedTable other : List.copyOf(tables.values())) {
      if (other.id() != table.id() && Sql.fold(other.name()).equals(Sql.fold(table.name()))) {
        String aside = TableMerge.aside(other.name(), other.id());
        tables.put(other.id(), renamed(other, aside));
        conflicts.add(
            new SchemaConflict(
                other.name(), other.sql(), "another table took its name: it is " + aside));
      }
    }
  }

  private static MigratedTable renamed(MigratedTable table, String name) {
    String sql;
    try (ScratchDatabase scratch = new ScratchDatabase()) {
      String change = "ALTER TABLE " + Sql.quote(table.name()) + " RENAME TO " + Sql.quote(name);
      sql = scratch.altered(name, table.sql(), List.of(change));
    } catch (SQLException e) {
      sql = TableText.parse(table.sql()).named(name); // it calls a function of the application
    }
    return new MigratedTable(table.id(), name, sql, table.columns(), table.key());
  }

  private void set(SchemaObject object) {
    for (int i = 0; i < objects.size(); i++) {
      if (objects.get(i).is(object.kind(), object.name())) {
        objects.set(i, object);
        return;
      }
    }
    objects.add(object);
  }
}
