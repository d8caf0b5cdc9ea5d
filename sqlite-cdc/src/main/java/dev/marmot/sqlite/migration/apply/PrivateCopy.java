package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaGate;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import java.sql.Connection;
import java.sql.SQLException;

/** The gate of a copy that only Marmot writes: there is nothing to wait for. */
record PrivateCopy(Connection connection) implements SchemaGate {
  @Override
  public KnownFile known() throws SQLException {
    return SchemaMemory.ofSnapshot(connection).with(Header.read(connection));
  }

  @Override
  public void awaitSettled() {}

  @Override
  public void lock() {}

  @Override
  public void expect(KnownFile next, Connection transaction) {}

  @Override
  public void committed() {}

  @Override
  public void unlock() {}

  @Override
  public void movePin() {}
}
