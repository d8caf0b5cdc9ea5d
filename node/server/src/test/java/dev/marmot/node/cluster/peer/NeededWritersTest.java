package dev.marmot.node.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.Side;
import dev.marmot.proto.v1.OldestBase;
import dev.marmot.raft.NodeId;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writers are released only when no change set can need them any more. */
class NeededWritersTest {
  private static final String TABLE = "CREATE TABLE t(id INTEGER PRIMARY KEY)";

  private static OldestBase report(long position, long base) {
    return OldestBase.newBuilder().setPosition(position).setBase(base).build();
  }

  @Test
  void report_holdsOnceThisNodeHasAppliedAsMuch_andSilentMembersNeedEverything() {
    List<NodeId> members = List.of(new NodeId(1), new NodeId(2));
    NeededWriters needed = new NeededWriters();
    needed.reported(members.get(0), report(10, 9));
    assertThat(needed.oldest(members, 10)).isEqualTo(-1);

    needed.reported(members.get(1), report(20, 5));
    assertThat(needed.oldest(members, 19)).isEqualTo(-1);
    needed.reported(members.get(1), report(30, 25));

    assertThat(needed.oldest(members, 20)).isEqualTo(5);
    assertThat(needed.oldest(members.subList(0, 1), 20)).isEqualTo(9);
  }

  @Test
  void ownBase_staysWhileAChangeIsNotOrdered(@TempDir Path directory) throws SQLException {
    try (Side one = Side.open(directory, 1, TABLE);
        Side two = Side.open(directory, 2, TABLE)) {
      OwnBase base = new OwnBase(two.store);
      two.run("INSERT INTO t VALUES(0)");
      for (int id = 1; id <= 3; id++) {
        assertThat(base.get().getBase()).isEqualTo(-1);
        one.run("INSERT INTO t VALUES(" + id + ")");
        one.publish(two);
      }

      two.publish(one);

      assertThat(base.get()).isEqualTo(report(3, -1));
      assertThat(base.get()).isEqualTo(report(3, 3));
    }
  }
}
