package dev.marmot.node.replication.apply;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.order.Checksum;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.Continuations;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.replication.order.EntryParser;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.node.replication.order.OrderState;
import dev.marmot.node.replication.order.ProtocolViolation;
import dev.marmot.node.replication.order.Verdict;
import dev.marmot.proto.v1.Chunk;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.Record;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.Plan;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.codec.CodecException;
import dev.marmot.sqlite.file.codec.FrameSize;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Decides what to apply next: a function of the committed state, the order log and the chunks that
 * are here. It changes nothing, takes no lock, and does the reading and decompressing before the
 * write lock is taken. Confined to the applier thread.
 */
public final class Planner {
  /**
   * Bytes of row images from which on a plan takes no further entry: it is whole in memory. One
   * entry may have more, as much as one change set or the records that share it.
   */
  static final long MOST_BYTES = 4 << 20;

  /** About what the objects of a row take, beside its values. */
  private static final int ROW_BYTES = 100;

  private final OrderedLogs logs;
  private final ChunkIndex chunks;
  private final ProtocolRules rules;
  private final Continuations continuations;

  /** Of the rows that were decoded for the plan that is being made. */
  private long decodedBytes;

  private long decodedRows;
  private long valueBytes;
  private boolean outlining;

  public Planner(OrderedLogs logs, ChunkIndex chunks, ProtocolRules rules) {
    this.logs = logs;
    this.chunks = chunks;
    this.rules = rules;
    this.continuations = new Continuations(logs, chunks);
  }

  /** How many committed entries follow a state. */
  long lag(ReplicaState state) {
    return logs.committed(LogId.ORDER) - state.position();
  }

  Continuations continuations() {
    return continuations;
  }

  /**
   * The next transaction; empty when nothing is there or the next entry waits for its chunks.
   *
   * @param maxRows an entry is added to a plan while it has fewer rows than this
   */
  public Optional<Plan> next(ReplicaState state, int maxRows) {
    return next(state, maxRows, Long.MAX_VALUE);
  }

  /** The same without the entries after a position. */
  Optional<Plan> next(ReplicaState state, int maxRows, long last) {
    return plan(state, maxRows, last, false);
  }

  /**
   * The same, but empty unless it has only change sets that this node has in flight. Their rows
   * have no values, so the plan cannot be written.
   */
  Optional<Plan> outline(ReplicaState state, int maxRows) {
    return chunks.outlines().isEmpty()
        ? Optional.empty()
        : plan(state, maxRows, Long.MAX_VALUE, true);
  }

  private Optional<Plan> plan(ReplicaState state, int maxRows, long last, boolean outline) {
    outlining = outline;
    valueBytes = 0;
    decodedBytes = 0;
    decodedRows = 0;
    List<Plan.Entry> entries = new ArrayList<>();
    if (logs.committed(LogId.ORDER) <= state.position() || behindOwnFloor(state)) {
      return Optional.empty();
    }
    OrderState order = new OrderState(state, rules);
    long newest = Math.min(last, logs.committed(LogId.ORDER));
    int rows = 0;

    for (long index = state.position() + 1;
        index <= newest && rows < maxRows && decodedBytes + valueBytes < MOST_BYTES;
        index++) {
      OrderedLogs.Read read = logs.read(LogId.ORDER, index);
      if (read instanceof OrderedLogs.Unavailable && rules.keep(Rule.READ_SAYS_WHICH)) {
        break; // it comes back: nothing behind it is applied
      }
      if (!(read instanceof OrderedLogs.Entry found)) {
        continue; // an entry of Raft's own
      }
      OrderLogEntry entry = entry(index, found.bytes());
      if (!entries.isEmpty() && standsAlone(entry)) {
        break; // it sees exactly the state at its position, so it gets its own transaction
      }
      if (outlining && !chunks.outlines().hasAll(entry)) {
        return Optional.empty();
      }
      Optional<List<Action>> actions = actions(state, order, index, entry);
      if (actions.isEmpty()) {
        break; // a chunk has not arrived here yet: nothing behind it is applied
      }
      entries.add(new Plan.Entry(index, found.term(), actions.get()));
      rows += entries.get(entries.size() - 1).rows();

      if (actions.get().stream().anyMatch(Action::standsAlone)) {
        break;
      }
    }
    return entries.isEmpty() ? Optional.empty() : Optional.of(new Plan(entries));
  }

  /** Bytes that are no entry say nothing, on every node. */
  private OrderLogEntry entry(long index, ByteString bytes) {
    Optional<OrderLogEntry> entry = EntryParser.orderLogEntry(index, bytes);
    if (entry.isEmpty()) {
      if (!rules.keep(Rule.PASS_OVER_UNREADABLE)) {
        throw new ProtocolViolation("cannot read entry " + index + " of the order log");
      }
      chunks.unreadable().met(LogId.ORDER, index);
    }
    return entry.orElse(OrderLogEntry.getDefaultInstance());
  }

  /**
   * Whether this node's own logs begin after its position: its file was lost or set back. What is
   * missing comes with a snapshot only.
   */
  private boolean behindOwnFloor(ReplicaState state) {
    return rules.keep(Rule.OWN_FLOOR_HOLDS_BACK) && state.position() < Floors.needed(logs);
  }

  /**
   * Whether it has a fence or a term, a large transaction, or changes the schema, which is done
   * before any row. Whether that is accepted does not matter: it may depend on what the entry says
   * before it.
   */
  private static boolean standsAlone(OrderLogEntry entry) {
    return EntryBuilder.hasParts(entry)
        || entry.getItemsList().stream()
            .anyMatch(item -> item.hasTerm() || EntryBuilder.standsAlone(item.getRecord()));
  }

  /** Empty when something is missing that comes later, or with a snapshot. */
  private Optional<List<Action>> actions(
      ReplicaState state, OrderState order, long index, OrderLogEntry entry) {
    try {
      return actions(order, index, entry);
    } catch (ProtocolViolation e) {
      if (behindOwnFloor(state)) {
        return Optional.empty(); // a copy went on ahead of the state while this read from it
      }
      throw e;
    }
  }

  private Optional<List<Action>> actions(OrderState order, long index, OrderLogEntry entry) {
    List<Action> actions = new ArrayList<>();
    List<Record> parts = new ArrayList<>();
    List<SchemaPart> schema = new ArrayList<>();
    boolean large = EntryBuilder.hasParts(entry);
    for (OrderItem item : entry.getItemsList()) {
      if (item.hasTerm()) {
        actions.addAll(beginTerm(order, item));
        continue;
      }
      if (item.hasEpoch()) {
        long opened =
            item.getEpoch().getRemoved() ? ReplicaState.REMOVED : item.getEpoch().getEpoch();
        int origin = item.getEpoch().getOrigin();
        actions.add(new Action.OpenEpoch(origin, order.openEpoch(origin, opened)));
        continue;
      }
      Record record = item.getRecord();
      ChangeSetId id = ChangeSetId.of(record.getId());
      Verdict verdict = order.judge(id);
      if (verdict == Verdict.NOBODY) {
        chunks.unreadable().met(LogId.ORDER, index);
      }
      Continuations.Fate fate =
          verdict == Verdict.ACCEPTED
                  && record.getContinued()
                  && rules.keep(Rule.PARTS_AWAIT_THE_LAST)
              ? continuations.of(id, index, order)
              : Continuations.Fate.WHOLE;
      if (fate == Continuations.Fate.UNDECIDED) {
        return Optional.empty();
      }
      if (verdict != Verdict.ACCEPTED || fate == Continuations.Fate.CUT_OFF) {
        continue;
      }
      if (large) {
        Optional<List<SchemaPart>> ofPart = schemaOfPart(index, id, record);
        if (ofPart.isEmpty()) {
          return Optional.empty();
        }
        schema.addAll(ofPart.get());
        parts.add(record);
      } else {
        Optional<Load> load = outlining ? outline(id, record) : load(index, id, record);
        if (load.isEmpty()) {
          return Optional.empty();
        }
        ChangeSet changes = changeSet(id, record, load.get());
        actions.add(
            record.hasFence()
                ? new Action.Fire(changes, record.getFence())
                : new Action.Apply(changes));
      }
      order.accept(id, record.getMaxSeq(), record.getFile());
    }
    return Optional.of(parts.isEmpty() ? actions : List.of(applyParts(index, parts, schema)));
  }

  private static List<Action> beginTerm(OrderState order, OrderItem item) {
    List<Action> actions = new ArrayList<>();
    order
        .beginTerm(item.getTerm())
        .ifPresent(
            ended -> {
              ended.forEach((node, epoch) -> actions.add(new Action.OpenEpoch(node, epoch)));
              actions.add(new Action.BeginTerm(order.writers()));
            });
    return actions;
  }

  /** Empty while a chunk of the part is missing. */
  private Optional<List<SchemaPart>> schemaOfPart(long index, ChangeSetId id, Record part) {
    if (!hasChunks(id, part)) {
      return Optional.empty();
    }
    return part.getSchemaChunks() == 0
        ? Optional.of(part.getSchemaList())
        : load(index, id, part).map(Load::schema);
  }

  private Action applyParts(long index, List<Record> parts, List<SchemaPart> schema) {
    Record last = parts.getLast();
    Record summary =
        parts.getFirst().toBuilder()
            .clearChecksums()
            .addAllChecksums(last.getChecksumsList())
            .setUnfinished(last.getUnfinished())
            .mergeDeferred(last.getDeferred())
            .build();
    return new Action.ApplyParts(
        changeSet(ChangeSetId.of(summary.getId()), summary, new Load(schema, List.of())),
        parts.stream().<Supplier<ChangeSet>>map(record -> () -> loadPart(index, record)).toList(),
        parts.stream()
            .allMatch(
                it ->
                    it.getPlain()
                        && it.getBase() == summary.getBase()
                        && it.getNewestSeq() == summary.getNewestSeq()));
  }

  private ChangeSet loadPart(long index, Record record) {
    ChangeSetId id = ChangeSetId.of(record.getId());
    decodedBytes = 0;
    decodedRows = 0;
    return changeSet(
        id, record, load(index, id, record).orElseThrow(() -> new PartUnavailableException(id)));
  }

  private boolean hasChunks(ChangeSetId id, Record record) {
    return IntStream.range(0, record.getChunks()).allMatch(i -> chunks.has(id, i));
  }

  private ChangeSet changeSet(ChangeSetId id, Record record, Load load) {
    return new ChangeSet(
        id,
        record.getMaxSeq(),
        new LogRow(record.getNewestSeq(), record.getMark()),
        record.getFile(),
        record.getBase(),
        chunks.conversion().convert(id, load.rows()),
        load.schema(),
        record.getCapturedMillis(),
        record.getUnfinished(),
        record.getChecksumsList(),
        record.getKeys(),
        record.getDeferred(),
        record.hasWatermark() ? OptionalLong.of(record.getWatermark()) : OptionalLong.empty());
  }

  private record Load(List<SchemaPart> schema, List<RowImage> rows) {}

  /** It waits for its chunks all the same: nothing is decided ahead of this node's copies. */
  private Optional<Load> outline(ChangeSetId id, Record record) {
    return chunks
        .outlines()
        .of(record)
        .filter(rows -> hasChunks(id, record))
        .map(rows -> new Load(List.of(), rows));
  }

  /** Rows that nobody can decode, since everybody has the same bytes, are none. */
  private Optional<Load> load(long index, ChangeSetId id, Record record) {
    try {
      return load(id, record);
    } catch (CodecException e) {
      if (!rules.keep(Rule.PASS_OVER_UNREADABLE)) {
        throw e;
      }
      chunks.unreadable().met(LogId.ORDER, index);
      return Optional.of(new Load(record.getSchemaList(), List.of()));
    }
  }

  private Optional<Load> load(ChangeSetId id, Record record) {
    if (record.getChunks() == 0) {
      return Optional.of(
          new Load(
              record.getSchemaList(),
              record.getInlineRows().isEmpty()
                  ? List.of()
                  : decode(record.getInlineRows().toByteArray())));
    }
    if (record.getValueChunks() > 0
        && !(hasChunks(id, record) && chunks.readValues(logs, id, record))) {
      return Optional.empty();
    }
    valueBytes += (long) record.getValueChunks() * ProtocolRules.PIECE_BYTES;
    return chunks
        .read(logs, id, record.getChunks() - record.getValueChunks())
        .map(pieces -> decode(id, record, pieces));
  }

  private Load decode(ChangeSetId id, Record record, List<Chunk> pieces) {
    if (rules.keep(Rule.ALL_CHUNKS)) {
      checkChecksum(id, record, pieces);
    }
    int first = record.getSchemaChunks();
    List<SchemaPart> schema =
        first == 0 ? record.getSchemaList() : EntryParser.schema(pieces.subList(0, first));
    List<RowImage> rows = new ArrayList<>();
    ByteString frame = ByteString.EMPTY;
    for (int i = first; i < pieces.size(); i++) {
      Chunk piece = pieces.set(i, Chunk.getDefaultInstance()); // nobody needs it twice
      frame = frame.concat(piece.getRows());
      if (!piece.getContinues()) {
        byte[] whole = frame.toByteArray();
        frame = ByteString.EMPTY;
        rows.addAll(decode(whole));
      }
    }
    if (!frame.isEmpty() && rules.keep(Rule.ALL_CHUNKS)) {
      throw new CodecException("cannot decode change set " + id + ": its last frame has no end");
    }
    return new Load(schema, rows);
  }

  /** Many small frames may stand for as much as a large one. */
  private List<RowImage> decode(byte[] frame) {
    ChangeSetCodec.Decoded decoded = ChangeSetCodec.read(frame);
    decodedBytes += decoded.bytes();
    decodedRows += decoded.rows().size();
    FrameSize.checkRoom(decodedBytes + ROW_BYTES * decodedRows);
    return decoded.rows();
  }

  private static void checkChecksum(ChangeSetId id, Record record, List<Chunk> pieces) {
    long checksum = Checksum.of(pieces.stream().map(Chunk::getRows).toList());
    if (checksum != record.getChecksum()) {
      throw new ProtocolViolation(
          "cannot apply change set %s: its %d chunks have checksum %016x, its record says %016x"
              .formatted(id, pieces.size(), checksum, record.getChecksum()));
    }
  }
}
