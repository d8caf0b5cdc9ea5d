package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.DeclaredForeignKeys.Declared;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The UNIQUE indexes and foreign keys of the tables that merge. Belongs to one apply transaction.
 */
public final class Constraints {
  private final ApplyTransaction tx;
  private final RowContext in;
  private final Map<String, List<Reference>> byChild = new HashMap<>();
  private final Map<String, List<Reference>> byParent = new HashMap<>();

  Constraints(ApplyTransaction tx, RowContext in) {
    this.tx = tx;
    this.in = in;
  }

  DeclaredForeignKeys keys() {
    return in.open().get("read the foreign keys", in.side().merging()::foreignKeys);
  }

  /**
   * The stored rows that have one of the image's UNIQUE values, perhaps also the one under its key.
   *
   * @throws RowRefusedException if an index's expression fails for the image
   */
  public List<Collision> collisions(RowImage image) {
    List<Collision> found = new ArrayList<>(0);
    if (tx.row(image) instanceof TableRow row && row.hasUniqueIndexes() && !row.keepsItsPlace()) {
      TableWriter table = row.table();
      in.open()
          .judge(
              "read what collides in table " + image.table(),
              () ->
                  table
                      .unique()
                      .forEachCollider(
                          row.image(),
                          (other, index) -> found.add(collision(table, other, index))));
    }
    return found;
  }

  private static Collision collision(
      TableWriter table, StoredRow other, List<UniqueProbe.Place> index) {
    return new Collision(
        table.image(other, table.keys().keyHash(table.keys().encode(other.key()))),
        index.stream().map(UniqueProbe.Place::column).filter(it -> it >= 0).toList(),
        index.stream().anyMatch(it -> it.key() >= 0));
  }

  /** The foreign keys that a table declares. */
  public List<Reference> from(String child) {
    return byChild.computeIfAbsent(child, it -> references(keys().from(it)));
  }

  /** The foreign keys that lead to a table. */
  public List<Reference> to(String parent) {
    return byParent.computeIfAbsent(parent, it -> references(keys().to(it)));
  }

  private List<Reference> references(List<Declared> declared) {

    return declared.stream().<Reference>map(it -> new Reference(tx, in, it)).toList();
  }

  /** Whether a foreign key leads from or to the table. */
  public boolean isRelated(String table) {
    return !from(table).isEmpty() || !to(table).isEmpty();
  }

  /**
   * A stored row that has the same value in one index.
   *
   * @param columns those outside the key on which the index depends
   * @param inKey whether it also depends on the key
   */
  public record Collision(RowImage other, List<Integer> columns, boolean inKey) {}

  /**
   * The action of a foreign key, as far as it can be taken.
   *
   * @param replacement NULLs or the defaults; empty if the reference cannot be cleared
   */
  public record OnDelete(Remedy remedy, List<SqliteValue> replacement) {}

  /** What happens to a child whose parent was deleted. */
  public enum Remedy {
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
