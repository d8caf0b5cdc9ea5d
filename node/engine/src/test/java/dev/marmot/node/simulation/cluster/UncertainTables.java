package dev.marmot.node.simulation.cluster;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.file.ddl.state.UncertainTable;
import dev.marmot.sqlite.machine.store.SchemaView;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Does what {@code LeftOutRows} does by calls between nodes. Stateless. */
public final class UncertainTables {
  private UncertainTables() {}

  /**
   * Resends the rows of a store's uncertain tables in which another store differs. Call while all
   * stand at one position.
   *
   * @return whether there was anything to compare
   */
  public static boolean compare(SqliteReplicaStore store, List<SqliteReplicaStore> all) {
    SchemaView schema = store.schema();
    List<UncertainTable> tables = schema.uncertain();
    for (UncertainTable table : tables) {
      Map<Long, Hashed> mine = read(store, table);
      Map<Long, RowImage> differing = new TreeMap<>();
      for (SqliteReplicaStore other : all) {
        Map<Long, Hashed> theirs = read(other, table);
        Stream.concat(mine.values().stream(), theirs.values().stream())
            .map(Hashed::key)
            .filter(row -> !Objects.equals(mine.get(row.keyHash()), theirs.get(row.keyHash())))
            .forEach(row -> differing.put(row.keyHash(), row));
      }
      if (schema.resend(List.copyOf(differing.values())) == 0) {
        schema.compared(table);
      }
    }
    return !tables.isEmpty();
  }

  private record Hashed(RowImage key, String hash) {}

  private static Map<Long, Hashed> read(SqliteReplicaStore store, UncertainTable table) {
    Map<Long, Hashed> rows = new TreeMap<>();
    try (Reading reading = store.openRead()) {
      reading.rows(
          table.name(), _ -> true, (key, hash) -> rows.put(key.keyHash(), new Hashed(key, hash)));
    }
    return rows;
  }
}
