package dev.marmot.sqlite;

import java.util.List;
import java.util.Optional;

/**
 * The UNIQUE indexes and foreign keys of the tables that merge. Belongs to one apply transaction.
 */
public interface Constraints {
  /**
   * The stored rows that have one of the image's UNIQUE values, perhaps also the one under its key.
   *
   * @throws RowRefusedException if an index's expression fails for the image
   */
  List<Collision> collisions(RowImage row);

  /** The foreign keys that a table declares. */
  List<Reference> from(String child);

  /** The foreign keys that lead to a table. */
  List<Reference> to(String parent);

  /** Whether a foreign key leads from or to the table. */
  default boolean isRelated(String table) {
    return !from(table).isEmpty() || !to(table).isEmpty();
  }

  /**
   * A stored row that has the same value in one index.
   *
   * @param columns those outside the key on which the index depends
   * @param inKey whether it also depends on the key
   */
  record Collision(RowImage other, List<Integer> columns, boolean inKey) {}

  /** One foreign key. Its values are in the order of the parent's columns. */
  interface Reference {
    String parentTable();

    /** Where it is in the child's key followed by its values. */
    List<Integer> places();

    /** The same in the parent. */
    List<Integer> parentPlaces();

    boolean cascadesUpdates();

    /** Empty for a tombstone, and if a value is NULL. */
    Optional<List<SqliteValue>> of(RowImage child);

    /** The values by which a row is referenced; empty as for {@link #of}. */
    Optional<List<SqliteValue>> to(RowImage parent);

    /** A tombstone of the row that the values name; empty unless they are its primary key. */
    Optional<RowImage> parentKey(List<SqliteValue> values);

    /** The key of the stored row that the values name, as a tombstone. */
    Optional<RowImage> parent(List<SqliteValue> values);

    /** The stored rows that have one of these references. */
    List<RowImage> children(List<List<SqliteValue>> values);

    /** During an installation, the keys of the snapshot's rows that have one of them. */
    List<RowImage> childrenInSnapshot(List<List<SqliteValue>> values);

    /** What becomes of a child whose parent is deleted. */
    OnDelete onDelete();

    /** Whether the values name this version of a row. */
    default boolean names(List<SqliteValue> values, RowImage parent) {
      return !parent.tombstone()
          && parentKey(values)
              .map(key -> key.keyHash() == parent.keyHash())
              .orElseGet(() -> to(parent).filter(values::equals).isPresent());
    }
  }

  /**
   * The action of a foreign key, as far as it can be taken.
   *
   * @param replacement NULLs or the defaults; empty if the reference cannot be cleared
   */
  record OnDelete(Remedy remedy, List<SqliteValue> replacement) {}

  /** What happens to a child whose parent was deleted. */
  enum Remedy {
    /** A new child is deleted: the schema cascades, or the reference cannot be cleared. */
    DELETE,
    /** The reference gets the replacement, as SET NULL or SET DEFAULT declare. */
    REPLACE,
    /** The same for a new child, although the schema would refuse the parent's delete. */
    CLEAR,
    /** The policy keeps it. */
    REPORT
  }
}
