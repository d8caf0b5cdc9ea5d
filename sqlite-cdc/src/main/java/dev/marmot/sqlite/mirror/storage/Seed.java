package dev.marmot.sqlite.mirror.storage;

import dev.marmot.proto.v1.Fence;
import dev.marmot.proto.v1.MirrorSeed;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The note of a mirror that was made from estimated rows. Such a mirror is exact once the order log
 * has accepted its fence, because all other mirrors are then replaced by it. Immutable.
 *
 * @param id of the fence
 * @param after the mirror passes other seeds up to this position
 */
public record Seed(String id, long after) {
  public static Seed after(long position) {
    return new Seed(UUID.randomUUID().toString(), position);
  }

  public Fence fence() {
    return Fence.newBuilder().setId(id).setSeed(MirrorSeed.newBuilder().setAfter(after)).build();
  }

  static void create(Connection mirror) throws SQLException {
    Statements.execute(mirror, "CREATE TABLE IF NOT EXISTS __marmot__seed(id, after)");
  }

  static Optional<Seed> load(Connection mirror) throws SQLException {
    List<Seed> found = new ArrayList<>();
    try (Query select = new Query(mirror, "SELECT id,after FROM __marmot__seed")) {
      select.forEach(row -> found.add(new Seed(row.text(0), row.number(1))));
    }
    return found.stream().findFirst();
  }

  /** In a transaction. */
  static void save(Connection mirror, Optional<Seed> seed) throws SQLException {
    Statements.execute(mirror, "DELETE FROM __marmot__seed");
    if (seed.isPresent()) {
      try (Query insert = new Query(mirror, "INSERT INTO __marmot__seed VALUES(?1,?2)")) {
        insert.bind(1, seed.get().id()).bind(2, seed.get().after()).update();
      }
    }
  }
}
