package dev.marmot.node.simulation.schema;

import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.lang.reflect.Field;
import java.sql.Connection;
import java.util.Optional;

/** Finds the parts of a store that no API shows. Stateless. */
final class StoreParts {
  private StoreParts() {}

  static Object readSnapshot(SqliteReplicaStore store) throws ReflectiveOperationException {
    return field(field(((Optional<?>) side(store, "schema")).orElseThrow(), "capture"), "pin");
  }

  static Connection writeConnection(SqliteReplicaStore store) throws ReflectiveOperationException {
    return ((WriteSide) side(store, "write")).connection();
  }

  private static Object side(SqliteReplicaStore store, String name)
      throws ReflectiveOperationException {
    return field(field(field(field(store, "file"), "open"), "sides"), name);
  }

  private static Object field(Object of, String name) throws ReflectiveOperationException {
    Field field = of.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(of);
  }
}
