package dev.marmot.sqlite.migration.apply;

import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaHistory;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * The schema that a file is to get. Immutable.
 *
 * @param migration its schema changes are what the conflict log names as the cause
 * @param snapshot replaces the ordered schema and the history
 */
public record SchemaTarget(Migration migration, Optional<Donor> snapshot) {
  /** What a snapshot records of its schema. */
  record Donor(FileSchema schema, List<SchemaHistory.Made> history) {}

  /** The changes of a change set. Their author may have seen less than its capture had. */
  public static SchemaTarget of(Migration migration) {
    OrderedSchema changes = migration.schema();
    long seen =
        changes.changes().stream().mapToLong(SchemaPart::getSeen).reduce(changes.seen(), Math::min);
    return new SchemaTarget(
        new Migration(
            new OrderedSchema(changes.changes(), changes.origin(), seen, changes.position()),
            migration.checksums(),
            migration.rows()),
        Optional.empty());
  }

  /** The schema of a snapshot at this position. */
  public static SchemaTarget of(Connection snapshot, long position) throws SQLException {
    Donor donor =
        new Donor(
            SchemaMemory.ofSnapshot(snapshot).ordered(),
            SchemaHistory.newest(snapshot, SchemaHistory.MOST));
    return new SchemaTarget(
        Migration.of(new OrderedSchema(List.of(), 0, position, position)), Optional.of(donor));
  }

  /**
   * The schema that the file records, with its pending changes and missing objects.
   *
   * @param seen position up to which the author of the pending changes knew the rows
   */
  public static SchemaTarget recorded(long seen, long position) {
    return new SchemaTarget(
        Migration.of(new OrderedSchema(List.of(), 0, seen, position)), Optional.empty());
  }

  OrderedSchema source() {
    return migration.schema();
  }

  FileSchema schemaOf(KnownFile file) {
    return snapshot
        .map(donor -> file.behind(donor.schema()))
        .orElseGet(() -> file.behind(source()));
  }
}
