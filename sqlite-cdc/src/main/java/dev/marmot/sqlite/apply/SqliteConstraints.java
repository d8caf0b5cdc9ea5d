package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Constraints;
import dev.marmot.sqlite.Constraints.Collision;
import dev.marmot.sqlite.Constraints.Reference;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.DeclaredForeignKeys.Declared;
import dev.marmot.sqlite.table.RowReader.StoredRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The constraints of the write connection's file. Confined to one apply transaction. */
final class SqliteConstraints implements Constraints {
  private final SqliteTransaction tx;
  private final RowContext in;
  private final Map<String, List<Reference>> byChild = new HashMap<>();
  private final Map<String, List<Reference>> byParent = new HashMap<>();

  SqliteConstraints(SqliteTransaction tx, RowContext in) {
    this.tx = tx;
    this.in = in;
  }

  DeclaredForeignKeys keys() {
    return in.open().get("read the foreign keys", in.side().merging()::foreignKeys);
  }

  @Override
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

  @Override
  public List<Reference> from(String child) {
    return byChild.computeIfAbsent(child, it -> references(keys().from(it)));
  }

  @Override
  public List<Reference> to(String parent) {
    return byParent.computeIfAbsent(parent, it -> references(keys().to(it)));
  }

  private List<Reference> references(List<Declared> declared) {

    return declared.stream().<Reference>map(it -> new SqliteReference(tx, in, it)).toList();
  }
}
