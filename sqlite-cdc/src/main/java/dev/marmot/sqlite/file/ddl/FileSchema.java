package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.Sql;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The replicated part of a file's schema. Tables and columns have identities, so renames, drops and
 * names that are used again need no history. Immutable.
 *
 * @param tables by id, in the order in which they are to be created
 * @param objects in the order in which they are to be created; SQLite fires triggers in that order
 * @param userVersion {@code PRAGMA user_version}
 * @param applicationId {@code PRAGMA application_id}
 * @param usedIds of all tables and columns that there ever were
 * @param changes ids of the schema changes that this schema contains
 * @param version tells apart schemas that contain other changes, or the same in another order; 0
 *     for the first one
 */
public record FileSchema(
    Map<Long, MigratedTable> tables,
    List<SchemaObject> objects,
    int userVersion,
    int applicationId,
    Set<Long> usedIds,
    Set<Long> changes,
    long version) {
  /** A file without any object of the application's. */
  public static final FileSchema EMPTY =
      new FileSchema(Map.of(), List.of(), 0, 0, Set.of(), Set.of(), 0);

  public FileSchema {
    tables = Collections.unmodifiableMap(new LinkedHashMap<>(tables));
    objects = List.copyOf(objects);
    Set<Long> used = new HashSet<>(usedIds);
    for (MigratedTable table : tables.values()) {
      used.add(table.id());
      table.columns().forEach(column -> used.add(column.id()));
    }
    usedIds = Set.copyOf(used);
    changes = Set.copyOf(changes);
  }

  /** The table that SQLite finds under this name. */
  public Optional<MigratedTable> table(String name) {
    String folded = Sql.fold(name);
    return tables.values().stream()
        .filter(table -> Sql.fold(table.name()).equals(folded))
        .findFirst();
  }

  /**
   * The id for a new table of this name. Nodes that run the same migration on the same schema give
   * the same ids, so that what they create is one.
   */
  public long newTableId(String name) {
    return unused(NameIds.table(name), "table " + Sql.fold(name));
  }

  /** The id for a new column of this name, in the same way. */
  public long newColumnId(long table, String name) {
    return unused(NameIds.column(table, name), "column " + table + " " + Sql.fold(name));
  }

  private long unused(long first, String what) {
    long id = first;
    for (int time = 2; id == 0 || usedIds.contains(id); time++) {
      id = NameIds.of(what + " " + time);
    }
    return id;
  }

  /**
   * Whether both say the same: the same tables and objects under the same names, with texts that
   * mean the same, and the same numbers. Identities do not matter, nor does the order.
   */
  public boolean saysSameAs(FileSchema other) {
    return userVersion == other.userVersion
        && applicationId == other.applicationId
        && texts().equals(other.texts());
  }

  /** Equal for schemas that {@linkplain #saysSameAs say the same}, and for hardly any others. */
  public long fingerprint() {
    return NameIds.of(userVersion + " " + applicationId + " " + new TreeMap<>(texts()));
  }

  /** Whether a file with the one schema is as it should be under the other. */
  public boolean hasContentOf(FileSchema other) {
    return userVersion == other.userVersion
        && applicationId == other.applicationId
        && tables.equals(other.tables)
        && objects.equals(other.objects);
  }

  private Map<String, List<String>> texts() {
    Map<String, List<String>> texts = new HashMap<>();
    tables.values().forEach(t -> texts.put(Sql.fold(t.name()), CanonicalText.of(t.sql())));
    for (SchemaObject object : objects) {
      texts.put(object.kind() + " " + Sql.fold(object.name()), CanonicalText.of(object.sql()));
    }
    return texts;
  }

  /** The version of a schema once it contains one more change. */
  public static long versionWith(long version, long change) {
    return NameIds.of(version + " " + change);
  }

  /** Ids of the tables that an earlier schema declares differently. */
  public Set<Long> alteredSince(FileSchema earlier) {
    return earlier.tables.values().stream()
        .filter(was -> !tables.getOrDefault(was.id(), was).sql().equals(was.sql()))
        .map(MigratedTable::id)
        .collect(Collectors.toSet());
  }
}
