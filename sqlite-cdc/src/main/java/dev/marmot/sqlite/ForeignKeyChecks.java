package dev.marmot.sqlite;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds rows whose declared foreign keys do not hold, in tables that merge
 * (docs/internals/merging.md#foreign-keys). A deferred or rejected parent exists. Belongs to one
 * apply transaction.
 */
public interface ForeignKeyChecks {
  /** Whether there is any such foreign key. A copy has none. */
  boolean any();

  /** Whether one of them leads to the image's table. */
  boolean isReferenced(RowImage parent);

  /** The same for other columns than its primary key. */
  boolean isReferencedByValue(RowImage parent);

  /** The stored rows that reference one of these removed rows; a tombstone serves for its key. */
  default List<Orphan> childrenOf(List<RowImage> parents) {
    return childrenOf(parents, parent -> false);
  }

  /**
   * The same, also where another row has the key.
   *
   * @param replaced whether the row under a parent's key is another one, and so does not count
   */
  List<Orphan> childrenOf(List<RowImage> parents, Predicate<RowImage> replaced);

  /** The places of all references of the image's table, as in {@link Orphan#places}. */
  List<Integer> references(RowImage child);

  /**
   * During an installation, the rows of the snapshot that reference one of these, as this file has
   * them now. A tombstone stands for a new one, whose own children are included.
   */
  List<RowImage> arrivingChildrenOf(List<RowImage> parents);

  /**
   * The references of a stored row to primary keys that do not exist, and to UNIQUE values that
   * pending writes have removed.
   */
  default List<Orphan> missingParentsOf(RowImage child) {
    return missingParentsOf(child, parent -> false);
  }

  /** The same, and those to keys whose rows are {@code replaced}. */
  List<Orphan> missingParentsOf(RowImage child, Predicate<RowImage> replaced);

  /**
   * Whether a reference of the row that the policy repairs leads to no stored row. Also in a copy.
   *
   * @param counts is asked about the missing primary key
   */
  boolean lacksParent(RowImage child, Predicate<RowImage> counts);

  /** By key hash, tombstones of the stored rows that have one of these. Reads the whole table. */
  Map<Long, RowImage> keysWithHashes(String table, Set<Long> hashes);

  /** The newest conflict log entry after a position that says that the row was displaced. */
  Optional<Conflict> displacement(RowImage parent, long after);

  /** Whether the children of a displaced row are to reference the row that displaced it. */
  boolean passChildren(RowImage displaced, RowImage survivor);

  /** What happens to a child whose parent was deleted. */
  enum Remedy {
    /** A new child is deleted: the schema cascades, or the reference cannot be cleared. */
    DELETE,
    /** The reference gets {@link Orphan#replacement}, as SET NULL or SET DEFAULT declare. */
    REPLACE,
    /** The same for a new child, although the schema would refuse the parent's delete. */
    CLEAR,
    /** The policy keeps it. */
    REPORT
  }

  /**
   * A child without its parent. Immutable.
   *
   * @param parent has at least its key
   * @param places of the reference in the child's key followed by its values; in the order of the
   *     parent's key
   * @param parentPlaces the same in the parent
   * @param replacement NULLs or the defaults; empty if the reference cannot be cleared
   */
  record Orphan(
      RowImage child,
      RowImage parent,
      List<Integer> places,
      List<Integer> parentPlaces,
      boolean cascadesUpdates,
      Remedy remedy,
      List<SqliteValue> replacement) {
    /** The columns of the reference that are outside the child's key. */
    public List<Integer> columns() {
      int keys = child.key().size();
      return places.stream().filter(it -> it >= keys).map(it -> it - keys).toList();
    }

    /** Whether another reference would change the child's key. */
    public boolean isInKey() {
      return columns().size() < places.size();
    }

    /** What a version of the child has in the reference. */
    public List<SqliteValue> referenceOf(RowImage row) {
      int keys = row.key().size();
      return places.stream()
          .map(it -> it < keys ? row.key().get(it) : row.values().get(it - keys))
          .toList();
    }

    /** Whether the reference holds the parent's key. */
    public boolean toPrimaryKey() {
      int keys = parent.key().size();
      return parentPlaces.size() == keys && parentPlaces.get(keys - 1) == keys - 1;
    }
  }
}
