package dev.marmot.node.simulation.schema;

import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.lang.reflect.Field;
import java.util.Optional;

/** Finds the read snapshot of a store, which no API shows. Stateless. */
final class Pins {
  private Pins() {}

  static Object of(SqliteReplicaStore store) throws ReflectiveOperationException {
    Object sides = field(field(field(store, "file"), "open"), "sides");
    return field(field(((Optional<?>) field(sides, "schema")).orElseThrow(), "capture"), "pin");
  }

  private static Object field(Object of, String name) throws ReflectiveOperationException {
    Field field = of.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(of);
  }
}
