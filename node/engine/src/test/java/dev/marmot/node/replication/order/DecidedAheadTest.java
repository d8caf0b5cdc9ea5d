package dev.marmot.node.replication.order;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.LocalLogs;
import dev.marmot.proto.v1.ChangeSetRef;
import dev.marmot.proto.v1.Epoch;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.Record;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

class DecidedAheadTest {
  private final OrderedLogs logs = new LocalLogs(new Nobody());
  private ReplicaState applied = at(-1);
  private boolean standsStill;
  private final DecidedAhead decided =
      new DecidedAhead(logs, () -> applied, () -> standsStill, ProtocolRules.ALL);

  private static ReplicaState at(long position) {
    return new ReplicaState(1, position, 9, 0, Map.of(), Map.of(1, 1L), 0);
  }

  private void order(OrderItem item) {
    var unused = logs.propose(LogId.ORDER, EntryBuilder.order(List.of(item)));
  }

  private void schemaChange(long number) {
    ChangeSetRef id = ChangeSetRef.newBuilder().setOrigin(1).setEpoch(1).setNumber(number).build();
    Record.Builder record = Record.newBuilder().setId(id).setFile(9);
    order(
        OrderItem.newBuilder()
            .setRecord(record.addSchema(SchemaPart.newBuilder().setId(number)))
            .build());
  }

  private void record(long number, long maxSeq) {
    ChangeSetRef id = ChangeSetRef.newBuilder().setOrigin(1).setEpoch(1).setNumber(number).build();
    Record record = Record.newBuilder().setId(id).setMaxSeq(maxSeq).setFile(9).build();
    order(OrderItem.newBuilder().setRecord(record).build());
  }

  @Test
  void whereNothingIsApplied_theOriginStillLearnsWhatWasDecided() {
    record(1, 10);
    assertThat(decided.get()).isEqualTo(applied);
    standsStill = true;
    record(1, 10); // sent twice
    record(2, 20);
    record(4, 40); // a gap
    order(OrderItem.newBuilder().setEpoch(Epoch.newBuilder().setOrigin(1).setEpoch(2)).build());
    assertThat(decided.get().position()).isEqualTo(4);
    assertThat(decided.get().newestOwnSeq()).isEqualTo(20);
    assertThat(decided.get().minEpochOf(1)).isEqualTo(2);
  }

  @Test
  void originLearns_untilTheFileHasCaughtUp() {
    standsStill = true;
    record(1, 10);
    record(2, 20);
    assertThat(decided.get().lastOf(1).maxSeq()).isEqualTo(20);
    standsStill = false;
    applied = at(0);
    record(3, 30);
    assertThat(decided.get().lastOf(1).maxSeq()).isEqualTo(30);
    applied = at(2);
    assertThat(decided.get()).isEqualTo(applied);
    record(4, 40);
    assertThat(decided.get()).isEqualTo(applied);
  }

  @Test
  void schemaChanges_areTold_untilTheyAreInTheFile() {
    standsStill = true;
    schemaChange(1);
    record(2, 20);
    schemaChange(3);
    assertThat(decided.schema()).isEmpty();
    decided.get();
    assertThat(decided.schema()).extracting(OrderedSchema::position).containsExactly(0L, 2L);
    applied = at(0);
    assertThat(decided.schema()).extracting(OrderedSchema::position).containsExactly(2L);
  }

  private static final class Nobody implements OrderedLogs.Listener {
    @Override
    public void committed(LogId log, LogPosition position, ByteString entry) {}

    @Override
    public CompletionStage<Floor> behind(LogId log, Floor floor) {
      return CompletableFuture.completedFuture(floor);
    }

    @Override
    public void skipped(LogId log, Floor floor) {}
  }
}
