package dev.marmot.node.replication.order;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.proto.v1.ChangeSetRef;
import dev.marmot.proto.v1.Epoch;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.Record;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Node 2 starts: its file 7 has change log row 50, of mark 9; epoch 4 was the last. */
class OlderCopyCheckTest {
  private static final long OWN = 5;
  private static final long FOREIGN = 6;
  private static final OlderCopyCheck CHECK =
      new OlderCopyCheck(
          2,
          new ReplicaState(1, 100, 7, 0, Map.of(), Map.of(), -1),
          50,
          seq -> seq == 50 ? 9 : 0,
          4,
          epoch -> epoch <= OWN,
          epoch -> epoch == FOREIGN);

  private static Record.Builder record(int origin, long epoch, long file, long newest, int mark) {
    return Record.newBuilder()
        .setId(ChangeSetRef.newBuilder().setOrigin(origin).setEpoch(epoch).setNumber(1))
        .setFile(file)
        .setNewestSeq(newest)
        .setMark(mark);
  }

  private static OrderLogEntry entry(Record.Builder record) {
    return OrderLogEntry.newBuilder().addItems(OrderItem.newBuilder().setRecord(record)).build();
  }

  @Test
  void aChangeLogWithoutWhatItSent_isProof() {
    assertThat(CHECK.proof(entry(record(2, 4, 7, 51, 3))).orElseThrow())
        .contains("older copy of itself")
        .contains("change log row 50")
        .contains("had row 51")
        .contains("--adopt");
    assertThat(CHECK.proof(entry(record(2, 4, 7, 50, 3))).orElseThrow())
        .contains("had another row 50");
  }

  @Test
  void whatTheFileCanHaveSent_isNone() {
    assertThat(CHECK.proof(entry(record(2, 4, 7, 50, 9)))).isEmpty();
    assertThat(CHECK.proof(entry(record(2, 4, 7, 40, 3)))).as("trimmed since").isEmpty();
    assertThat(CHECK.proof(entry(record(1, 4, 7, 900, 3)))).as("another node").isEmpty();
    assertThat(CHECK.proof(entry(record(2, 4, 8, 900, 3)))).as("another file").isEmpty();
    assertThat(CHECK.proof(entry(record(2, 5, 7, 900, 3)))).as("this process").isEmpty();
  }

  @Test
  void aSnapshot_provesTheSame() {
    assertThat(CHECK.proof(new LastApplied(4, 9, 1, new LogRow(50, 9), 7))).isEmpty();
    assertThat(CHECK.proof(new LastApplied(4, 9, 1, new LogRow(50, 3), 7))).isPresent();
    assertThat(CHECK.proof(new LastApplied(4, 9, 1, new LogRow(51, 9), 7))).isPresent();
    assertThat(CHECK.proof(new LastApplied(4, 9, 1, new LogRow(51, 9), 8)))
        .as("another file")
        .isEmpty();
    assertThat(CHECK.proof(new LastApplied(5, 9, 1, new LogRow(90, 9), 7)))
        .as("this process")
        .isEmpty();
  }

  @Test
  void anOwnEpochThatWasNotOpenedHere_isProofAgainstTheDirectory() {
    Epoch.Builder epoch = Epoch.newBuilder().setOrigin(2).setEpoch(FOREIGN);
    assertThat(CHECK.proof(epoch(epoch)).orElseThrow())
        .contains("raft directory of node 2 is an older copy")
        .contains("--join HOST:PORT --replace --adopt");
    assertThat(CHECK.proof(epoch(epoch.setOrigin(1)))).as("another node's").isEmpty();
    assertThat(CHECK.proof(entry(record(2, FOREIGN, 7, 1, 0)))).as("a record of it").isPresent();
    assertThat(CHECK.proof(new LastApplied(FOREIGN, 1, 1, new LogRow(1, 0), 7)))
        .as("a snapshot")
        .isPresent();
  }

  /** A directory that is new does not know yet which epochs of the node are over. */
  @Test
  void newerEpochOfAnotherLife_isNotTakenForTheOwn() {
    OlderCopyCheck check =
        new OlderCopyCheck(
            2,
            new ReplicaState(1, 100, 7, 0, Map.of(), Map.of(), -1),
            50,
            seq -> 0,
            4,
            epoch -> epoch == OWN,
            epoch -> false);
    assertThat(check.proof(entry(record(2, FOREIGN, 7, 51, 3)))).isPresent();
    assertThat(check.proof(entry(record(2, FOREIGN, 7, 50, 3)))).as("it has the rows").isEmpty();
    assertThat(check.isOver(epoch(Epoch.newBuilder().setOrigin(2).setEpoch(FOREIGN)))).isFalse();
  }

  @Test
  void theOwnNewEpoch_endsTheWatch() {
    Epoch.Builder epoch = Epoch.newBuilder().setOrigin(2);
    assertThat(CHECK.isOver(epoch(epoch.setEpoch(4)))).isFalse();
    assertThat(CHECK.isOver(epoch(epoch.setEpoch(5)))).isTrue();
    assertThat(CHECK.isOver(epoch(epoch.setOrigin(1)))).isFalse();
  }

  private static OrderLogEntry epoch(Epoch.Builder epoch) {
    return OrderLogEntry.newBuilder().addItems(OrderItem.newBuilder().setEpoch(epoch)).build();
  }
}
