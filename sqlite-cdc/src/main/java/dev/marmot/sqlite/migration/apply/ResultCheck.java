package dev.marmot.sqlite.migration.apply;

import dev.marmot.proto.v1.TableChecksum;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.state.Checksums;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Compares the tables that a migration rewrote with the author's checksums
 * (docs/internals/schema.md#checking-the-result). Confined to the applier's thread.
 */
final class ResultCheck {
  private final Connection connection;

  private final FileSchema next;
  private final List<TableChecksum> open = new ArrayList<>();

  /**
   * Checks what can be checked without the write lock: a table that is converted already.
   *
   * @param known the file's schema
   * @param next what it becomes
   */
  ResultCheck(
      Connection connection,
      Migration migration,
      FileSchema known,
      FileSchema next,
      Preparation prepared)
      throws SQLException {
    this.connection = connection;

    this.next = next;
    for (TableChecksum expected : migration.checksums()) {
      MigratedTable table = next.tables().get(expected.getTable());
      if (table != null && expected.getSchemaVersion() == next.version()) {
        Optional<String> place =
            prepared
                .placeOf(table.id())
                .or(
                    () ->
                        Optional.of(table.name())
                            .filter(name -> table.equals(known.tables().get(table.id()))));
        if (place.isEmpty()
            || !Checksums.after(migration.rows(), connection, next, table, place.get())
                .equals(expected)) {
          open.add(expected);
        }
      }
    }
  }

  /**
   * Checks the others, in the transaction and after the rows.
   *
   * @param comparable whether this node holds exactly the order log's rows of a table
   * @return a table that differs
   */
  Optional<Mismatch> finish(Predicate<String> comparable) throws SQLException {
    for (TableChecksum expected : open) {
      MigratedTable table = Objects.requireNonNull(next.tables().get(expected.getTable()));
      if (comparable.test(table.name())) {
        TableChecksum found = Checksums.of(connection, next, table);
        if (!found.equals(expected)) {
          return Optional.of(new Mismatch(table, found.getRows(), expected.getRows()));
        }
      }
    }
    return Optional.empty();
  }

  /** A table with its row counts here and at the author. */
  record Mismatch(MigratedTable table, long rows, long expectedRows) {}
}
