package dev.marmot.node.replication.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.ChunkListener;
import dev.marmot.node.replication.LocalLogs;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.replication.origin.Cutter;
import dev.marmot.node.replication.origin.EntryPacker;
import dev.marmot.node.replication.origin.InFlight;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.Record;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.raft.LogId;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A plan is whole in memory, so it is bounded by bytes, whatever waits. */
class PlannerTest {
  private static final int ORIGIN = 2;
  private static final int ROW_BYTES = 100_000;
  private static final TableShape SHAPE = new TableShape("t", false, List.of("id"), List.of("v"));

  private final ReplicaState state =
      new ReplicaState(1, -1, 7, 0, Map.of(), Map.of(ORIGIN, 1L), -1);
  private final ChunkIndex chunks = new ChunkIndex(() -> state, ProtocolRules.ALL);
  private final LocalLogs logs = new LocalLogs(new ChunkListener(chunks));
  private final Planner planner = new Planner(logs, chunks, ProtocolRules.ALL);
  private final Random random = new Random(7);

  private RowImage row(long id, int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    return new RowImage(
        SHAPE,
        List.of(new SqliteValue.Int(id)),
        List.of(new SqliteValue.Blob(value)),
        false,
        false,
        id);
  }

  private void send(int number, RowImage... rows) {
    Cutter cutter = new Cutter(ORIGIN, () -> 1, 0, ProtocolRules.ALL);
    InFlight cut =
        cutter.cut(
            new ChangeSetId(ORIGIN, 1, number),
            new CapturedChanges(List.of(rows), number, LogRow.NONE, -1, 0, ORIGIN, true),
            chunks.outlines());
    EntryPacker packer = new EntryPacker();
    cut.pieces().forEach(piece -> packer.add(cut, piece));
    for (EntryPacker.Entry entry : packer.entries()) {
      var unused = logs.propose(LogId.shard(entry.shard()), entry.bytes());
    }
    OrderItem item = OrderItem.newBuilder().setRecord(cut.record()).build();
    var unused = logs.propose(LogId.ORDER, EntryBuilder.order(List.of(item)));
  }

  private static List<RowImage> rows(Plan plan) {
    return plan.entries().stream()
        .flatMap(entry -> entry.actions().stream())
        .flatMap(action -> ((Action.Apply) action).changes().rows().stream())
        .toList();
  }

  @Test
  void backlogOfLargeRows_isPlannedInParts() {
    IntStream.rangeClosed(1, 100).forEach(i -> send(i, row(i, ROW_BYTES)));
    Plan plan = planner.next(state, 20_000).orElseThrow();
    assertThat((long) plan.entries().size() * ROW_BYTES)
        .isBetween(Planner.MOST_BYTES - ROW_BYTES, Planner.MOST_BYTES + ROW_BYTES);
  }

  @Test
  void changeSetThatIsLargerThanAPlan_isPlannedAlone_whole() {
    RowImage large = row(1, (int) Planner.MOST_BYTES + 3_000_000);
    send(1, large);
    send(2, row(2, ROW_BYTES));
    Plan plan = planner.next(state, 20_000).orElseThrow();
    assertThat(rows(plan)).singleElement().matches(large::sameContent);
    assertThat(planner.next(state, 20_000).map(PlannerTest::rows).orElseThrow())
        .as("the same again: planning changes nothing")
        .hasSize(1);
  }

  @Test
  void entryWhoseLaterRecordChangesTheSchema_isNotPlannedBehindOthers() {
    propose(record(1));
    propose(record(2), record(3).toBuilder().addSchema(SchemaPart.getDefaultInstance()).build());
    assertThat(planner.next(state, 20_000).orElseThrow().entries())
        .as("the change is made before the rows of its plan")
        .hasSize(1);
  }

  @Test
  void outline_hasTheRowsInTheirDecodedOrderWithoutValues_ifAllAreInFlight() {
    TableShape other = new TableShape("u", false, List.of("id"), List.of("v"));
    RowImage gone = new RowImage(other, List.of(new SqliteValue.Int(2)), List.of(), true, true, 2);
    send(1, row(1, 10), gone, row(3, 10));
    List<RowImage> decoded = rows(planner.next(state, 20_000).orElseThrow());
    assertThat(rows(planner.outline(state, 20_000).orElseThrow()))
        .isEqualTo(decoded.stream().map(row -> row.with(List.of())).toList());

    send(2, row(4, 10));
    chunks.outlines().remove(new ChangeSetId(ORIGIN, 1, 2));
    assertThat(planner.outline(state, 20_000)).isEmpty();
  }

  @Test
  void outline_ofAnotherRecordWithTheSameId_isNone() {
    chunks.outlines().add(record(1).toBuilder().setChecksum(5).build(), List.of());
    propose(record(1));
    assertThat(planner.outline(state, 20_000)).isEmpty();
  }

  private static Record record(long number) {
    return Record.newBuilder().setId(new ChangeSetId(ORIGIN, 1, number).toWire()).build();
  }

  private void propose(Record... records) {
    List<OrderItem> items =
        Arrays.stream(records).map(r -> OrderItem.newBuilder().setRecord(r).build()).toList();
    var unused = logs.propose(LogId.ORDER, EntryBuilder.order(items));
  }

  @Test
  void recordsThatShareAnEntry_haveFewRows() {
    OrderItem item = OrderItem.newBuilder().setRecord(Record.getDefaultInstance()).build();
    assertThat(EntryBuilder.fits(List.of(item), 10, 1_000)).isTrue();
    assertThat(EntryBuilder.fits(List.of(item), 1_001, 1_000)).isFalse();
    assertThat(EntryBuilder.fits(List.of(item), 10, 5L << 20)).isFalse();
  }
}
