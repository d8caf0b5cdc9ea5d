package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.schema.Sql;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps a snapshot from dropping or converting what no schema change has dropped or converted. That
 * is possible only if the files had different schemas when these began to replicate. Pure
 * functions.
 */
public final class UnsharedSchema {
  private UnsharedSchema() {}

  /**
   * Refuses a snapshot that lacks a part of the file's schema.
   *
   * @param donor the ordered schema of the snapshot
   * @throws SqliteReplicationException if the file would lose something, with what to do
   */
  public static void check(KnownFile file, FileSchema donor) {
    if (!donor.changes().containsAll(file.ordered().changes())) {
      return; // the order log brings the rest again
    }
    List<String> lost = lostColumns(file, donor);
    if (donor.changes().equals(file.ordered().changes())) {
      for (SchemaObject object : file.ordered().objects()) {
        if (has(file.schema(), object) && !has(donor, object)) {
          lost.add(object.name());
        }
      }
    }
    if (!lost.isEmpty()) {
      throw new SqliteReplicationException(
          "cannot install the snapshot: the other node never had %s as this file declares it, because the nodes were migrated by hand. Nothing is lost yet. Make the same declaration on the other node, or drop it here"
              .formatted(String.join(", ", lost)),
          null);
    }
  }

  private static List<String> lostColumns(KnownFile file, FileSchema donor) {
    List<String> lost = new ArrayList<>();
    for (MigratedTable first : file.ordered().tables().values()) {
      MigratedTable now = file.schema().tables().get(first.id());
      if (now != null && !donor.usedIds().contains(first.id())) {
        lost.add("table " + now.name());
      } else if (now != null) {
        Set<Long> converted =
            Optional.ofNullable(donor.tables().get(first.id()))
                .filter(theirs -> donor.changes().equals(file.schema().changes()))
                .map(theirs -> Set.copyOf(ColumnDeclarations.converted(now, theirs)))
                .orElse(Set.of());
        for (MigratedColumn column : first.columns()) {
          if (now.column(column.id()).isPresent()
              && (!donor.usedIds().contains(column.id()) || converted.contains(column.id()))) {
            lost.add("column " + now.name() + "." + column.name());
          }
        }
      }
    }
    return lost;
  }

  private static boolean has(FileSchema schema, SchemaObject object) {
    return schema.objects().stream()
        .anyMatch(it -> Sql.fold(it.name()).equals(Sql.fold(object.name())));
  }
}
