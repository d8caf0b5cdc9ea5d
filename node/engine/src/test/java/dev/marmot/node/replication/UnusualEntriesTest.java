package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import dev.marmot.node.Mutations;
import dev.marmot.node.replication.apply.Planner;
import dev.marmot.node.replication.order.Checksum;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.replication.order.EntryParser;
import dev.marmot.node.replication.order.ProtocolViolation;
import dev.marmot.proto.v1.ChangeSetRows;
import dev.marmot.proto.v1.Chunk;
import dev.marmot.proto.v1.ObjectDefinition;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.Record;
import dev.marmot.proto.v1.Row;
import dev.marmot.proto.v1.ShardEntry;
import dev.marmot.proto.v1.TableRows;
import dev.marmot.proto.v1.Value;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Entries that are none, that cannot be had just now, or that somebody else still needs. */
final class UnusualEntriesTest {
  private static final LogId SHARD = LogId.shard(1);
  private static final ByteString BROKEN = ByteString.copyFrom(new byte[] {(byte) 0xff, 7});
  private static final ReplicaState START =
      new ReplicaState(1, -1, 0, 0, Map.of(), Map.of(2, 1L), -1);
  private static final ReplicaState SETTLED =
      new ReplicaState(
          1, 9, 1, 0, Map.of(2, new LastApplied(1, 1, 5, LogRow.NONE, 7)), Map.of(2, 1L), -1);

  private final Logs logs = new Logs();

  /** One order log and one shard; what is not an entry is whatever the test says. */
  private static final class Logs implements OrderedLogs {
    final List<Read> order = new ArrayList<>();
    Read shard = new RaftOwn();

    @Override
    public int shards() {
      return 1;
    }

    @Override
    public int allShards() {
      return 1;
    }

    @Override
    public CompletionStage<LogPosition> propose(LogId log, ByteString entry) {
      return CompletableFuture.failedFuture(new IllegalStateException("nobody proposes here"));
    }

    @Override
    public Read read(LogId log, long index) {
      return log.isOrderLog() ? order.get((int) index) : shard;
    }

    @Override
    public long committed(LogId log) {
      return log.isOrderLog() ? order.size() - 1L : 0;
    }

    @Override
    public Floor floor(LogId log) {
      return Floor.NONE;
    }

    @Override
    public void raiseFloor(LogId log, Floor floor) {}
  }

  private static ByteString record(int origin, long number, int chunks, ByteString inline) {
    Record record =
        Record.newBuilder()
            .setId(new ChangeSetId(origin, 1, number).toWire())
            .setChunks(chunks)
            .setInlineRows(inline)
            .build();
    return EntryBuilder.order(List.of(OrderItem.newBuilder().setRecord(record).build()));
  }

  private static ByteString chunk(int index, int count) {
    Chunk chunk =
        Chunk.newBuilder()
            .setId(new ChangeSetId(2, 1, 1).toWire())
            .setIndex(index)
            .setCount(count)
            .build();
    return ShardEntry.newBuilder().setFormat(1).addChunks(chunk).build().toByteString();
  }

  private Optional<Plan> plan(ChunkIndex chunks) {
    return new Planner(logs, chunks, ProtocolRules.ALL).next(START, 100);
  }

  private static ChunkIndex chunks(Supplier<ReplicaState> state) {
    return new ChunkIndex(state, ProtocolRules.ALL);
  }

  @Test
  void entriesThatAreNone_andRecordsOfNobody_haveNoEffect_andAreNamed() {
    ChunkIndex chunks = chunks(() -> START);
    chunks.committed(SHARD, new LogPosition(1, 0), BROKEN);
    chunks.committed(SHARD, new LogPosition(1, 1), chunk(2, 2));
    chunks.committed(SHARD, new LogPosition(1, 2), chunk(0, -1));
    assertThat(chunks.open()).isZero();
    logs.order.add(new OrderedLogs.Entry(1, BROKEN));
    logs.order.add(new OrderedLogs.Entry(1, ByteString.EMPTY));
    logs.order.add(new OrderedLogs.Entry(1, record(3, 1, 0, ByteString.EMPTY)));
    logs.order.add(new OrderedLogs.Entry(1, record(2, 1, 0, BROKEN)));
    logs.order.add(new OrderedLogs.Entry(1, record(2, 2, 0, ByteString.EMPTY)));
    List<Plan.Entry> entries = plan(chunks).orElseThrow().entries();
    assertThat(entries).hasSize(5);
    assertThat(entries.subList(0, 3)).allMatch(entry -> entry.actions().isEmpty());
    assertThat(entries.subList(3, 5))
        .allMatch(entry -> ((Action.Apply) entry.actions().get(0)).changes().rows().isEmpty());
    assertThat(chunks.unreadable().warning().orElseThrow())
        .startsWith("7 entries of the raft logs cannot be read")
        .contains("entry 3 of order log");
  }

  @Test
  void entryOfANewerFormat_stopsThisNode_evenWhenItDoesNotParse() {
    ByteString newer = OrderLogEntry.newBuilder().setFormat(8).build().toByteString();
    // Field 2 is a number there.
    ByteString other = newer.concat(ByteString.copyFrom(new byte[] {2 << 3, 1}));
    for (ByteString bytes : List.of(newer, other)) {
      assertThatThrownBy(() -> EntryParser.orderLogEntry(5, bytes))
          .isInstanceOf(ProtocolViolation.class)
          .hasMessageContaining("it has format 8, this version reads up to 7; upgrade this node");
    }
  }

  @Test
  void entryThatCannotBeHadNow_holdsBackWhatIsBehindIt() {
    logs.order.add(new OrderedLogs.RaftOwn());
    logs.order.add(new OrderedLogs.Unavailable("the log is being opened again"));
    logs.order.add(new OrderedLogs.Entry(1, record(2, 1, 0, ByteString.EMPTY)));
    ChunkIndex chunks = chunks(() -> START);
    assertThat(plan(chunks)).isEmpty();
    logs.order.set(1, new OrderedLogs.RaftOwn());
    assertThat(plan(chunks)).isPresent();
  }

  @Test
  void chunkThatCannotBeHadNow_isWaitedFor() {
    ChunkIndex chunks = chunks(() -> START);
    chunks.committed(SHARD, new LogPosition(1, 0), chunk(0, 1));
    ChangeSetId id = new ChangeSetId(2, 1, 1);
    logs.shard = new OrderedLogs.Unavailable("the log is being opened again");
    assertThat(chunks.read(logs, id, 1)).isEmpty();
    logs.shard = new OrderedLogs.Entry(1, chunk(0, 1));
    assertThat(chunks.read(logs, id, 1)).isPresent();
    logs.shard = new OrderedLogs.RaftOwn();
    assertThatThrownBy(() -> chunks.read(logs, id, 1)).hasMessageContaining("does not hold it");
  }

  @Test
  void chunkThatASnapshotBeingMadeStillNeeds_stays_whenTheNodeItselfHasAppliedIt() {
    // The applier settles the change set between the two looks at the state.
    AtomicBoolean settled = new AtomicBoolean();
    ChunkIndex chunks = chunks(() -> settled.getAndSet(true) ? SETTLED : START);
    ChangeSetId id = new ChangeSetId(2, 1, 1);
    try (ChunkIndex.Hold hold = chunks.hold()) {
      chunks.committed(SHARD, new LogPosition(1, 0), chunk(0, 2));
      chunks.committed(SHARD, new LogPosition(1, 1), chunk(1, 2));
      assertThat(chunks.has(id, 0)).isTrue();
      assertThat(chunks.has(id, 1)).isTrue();
      assertThat(hold.broken()).isFalse();
      settled.set(true);
    }
    assertThat(chunks.open()).as("nobody holds it any more").isZero();
  }

  private static ChangeSetRows rows() {
    Row.Builder row =
        Row.newBuilder()
            .addKey(Value.newBuilder().setInteger(7))
            .addValues(Value.newBuilder().setText(ByteString.copyFromUtf8("seven")));
    return ChangeSetRows.newBuilder()
        .addTables(
            TableRows.newBuilder()
                .setTable("t")
                .addKeyColumns("k")
                .addColumns("v")
                .setId(5)
                .addColumnIds(1)
                .addColumnIds(2)
                .addRows(row)
                .addRows(row))
        .build();
  }

  private static ByteString frame(byte[] raw) {
    return ByteString.copyFrom(Zstd.compress(raw));
  }

  private List<Action> actions(ByteString entry, ChunkIndex chunks) {
    logs.order.clear();
    logs.order.add(new OrderedLogs.Entry(1, entry));
    return plan(chunks).map(plan -> plan.entries().get(0).actions()).orElse(List.of());
  }

  private static ByteString view(String sql) {
    OrderItem.Builder item = OrderItem.newBuilder();
    item.getRecordBuilder()
        .setId(new ChangeSetId(2, 1, 1).toWire())
        .setInlineRows(frame(rows().toByteArray()))
        .addSchemaBuilder()
        .addStepsBuilder()
        .getObjectBuilder()
        .setKind(ObjectDefinition.Kind.VIEW)
        .setName("v")
        .setSql(sql);
    return EntryBuilder.order(List.of(item.build()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "VACUUM INTO 'stolen'",
        "ATTACH 'other' AS other",
        "backup to stolen",
        "SELECT load_extension('x')",
        "PRAGMA writable_schema=ON",
        "CREATE TABLE v AS SELECT 1",
        "CREATE TEMP VIEW v AS SELECT 1",
        "CREATE VIEW temp.v AS SELECT 1",
        "CREATE VIEW __MARMOT_state AS SELECT 1",
        "/* CREATE VIEW v AS */ DELETE FROM t",
        ""
      })
  void schemaChangeThatIsAnotherStatement_hasNoEffect_andIsCounted(String sql) {
    ChunkIndex chunks = chunks(() -> START);
    assertThat(actions(view("CREATE VIEW v AS SELECT 1"), chunks)).hasSize(1);
    assertThat(actions(view(sql), chunks)).isEmpty();
    assertThat(chunks.unreadable().count()).isOne();
  }

  @Test
  void damagedRecordsAndRows_areReadOrPassedOver_orStopThisNodeWithAReason() throws Exception {
    ChunkIndex chunks = chunks(() -> START);
    Mutations.of(
        view("CREATE VIEW v AS SELECT 1").toByteArray(),
        ProtocolViolation.class,
        input -> actions(ByteString.copyFrom(input), chunks));
    Mutations.of(
        rows().toByteArray(),
        ProtocolViolation.class,
        input -> actions(record(2, 1, 0, frame(input)), chunks));
  }

  @Test
  void damagedChunks_neverBecomeOtherRows() throws Exception {
    ByteString frame = frame(rows().toByteArray());
    List<RowImage> good = ChangeSetCodec.decode(frame.toByteArray());
    ShardEntry.Builder shard = ShardEntry.parseFrom(chunk(0, 1)).toBuilder();
    shard.getChunksBuilder(0).setRows(frame);
    OrderLogEntry.Builder order =
        OrderLogEntry.parseFrom(record(2, 1, 1, ByteString.EMPTY)).toBuilder();
    order.getItemsBuilder(0).getRecordBuilder().setChecksum(Checksum.of(List.of(frame)));
    Mutations.of(
        shard.build().toByteArray(),
        ProtocolViolation.class,
        input -> {
          ChunkIndex chunks = chunks(() -> START);
          logs.shard = new OrderedLogs.Entry(1, ByteString.copyFrom(input));
          chunks.committed(SHARD, new LogPosition(1, 0), ByteString.copyFrom(input));
          for (Action action : actions(order.build().toByteString(), chunks)) {
            assertThat(((Action.Apply) action).changes().rows())
                .isEqualTo(chunks.unreadable().count() == 0 ? good : List.of());
          }
        });
  }
}
