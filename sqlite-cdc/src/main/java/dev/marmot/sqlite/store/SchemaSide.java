package dev.marmot.sqlite.store;

import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.adoption.MigrationWatch;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.migration.FileSchema;
import dev.marmot.sqlite.migration.SchemaChange;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * What a store does about changes of the schema: nothing where they do not replicate. Thread-safe.
 *
 * @param watch empty where they do not
 */
record SchemaSide(WriteSide write, Optional<MigrationWatch> watch) implements AutoCloseable {
  /** Looks at the file; false while its application is changing the schema. */
  boolean settled() throws SQLException {
    return watch.isEmpty() || watch.get().settled();
  }

  /** Waits until the application is through with changing the schema. */
  void await() {
    watch.ifPresent(MigrationWatch::awaitSettled);
  }

  /** Rows were written here, and committed. */
  void wrote() throws SQLException {
    if (watch.isPresent()) {
      var unused = watch.get().settledAfterOwnWrite();
    }
  }

  /** Lets the pin move on now, so that it is not in the way of a checkpoint. */
  void movePin() {
    watch.ifPresent(MigrationWatch::movePin);
  }

  void follow(OrderedSchema changes, Optional<Runnable> rows) {
    if (!watch
        .orElseThrow()
        .follow(changes, rows.map(run -> before -> write.within(before, run)))) {
      rows.ifPresent(Runnable::run);
    }
  }

  /** The rows of a snapshot come into tables as its node had them. */
  void follow(SqliteSnapshot snapshot) throws SQLException {
    if (watch.isPresent()) {
      try (Connection connection = snapshot.connect()) {
        watch.get().follow(connection, snapshot.state().position());
      }
    }
  }

  /** The known schema; empty where changes do not replicate. */
  Optional<FileSchema> known() {
    return watch.map(file -> file.known().schema());
  }

  /** Changes of this file that are not ordered yet. */
  List<SchemaChange> pending() {
    return watch.map(file -> file.known().pending()).orElse(List.of());
  }

  @Override
  public void close() throws SQLException {
    if (watch.isPresent()) {
      watch.get().close();
    }
  }
}
