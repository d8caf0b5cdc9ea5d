package dev.marmot.node.replication.order;

import dev.marmot.proto.v1.Epoch;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.Record;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * What the order log has decided. That is where the file stands, unless nothing may be applied:
 * then the origin is told what was decided since, so that this node's own changes go on to be sent,
 * and so it stays until the file has caught up. Confined to the origin's thread, {@link #schema}
 * excepted, which is thread-safe.
 */
public final class DecidedAhead implements Supplier<ReplicaState> {
  private final OrderedLogs logs;
  private final Supplier<ReplicaState> applied;
  private final BooleanSupplier standsStill;
  private final ProtocolRules rules;
  private volatile Optional<Ahead> ahead = Optional.empty();

  /**
   * @param applied where the file stands; thread-safe
   * @param standsStill whether nothing may be applied now
   */
  public DecidedAhead(
      OrderedLogs logs,
      Supplier<ReplicaState> applied,
      BooleanSupplier standsStill,
      ProtocolRules rules) {
    this.logs = logs;
    this.applied = applied;
    this.standsStill = standsStill;
    this.rules = rules;
  }

  /**
   * What was decided behind the file's position. Immutable.
   *
   * @param schema the schema changes among it
   */
  private record Ahead(ReplicaState state, List<OrderedSchema> schema) {
    Ahead {
      schema = List.copyOf(schema);
    }

    boolean isAheadOf(ReplicaState file) {
      return state.position() > file.position() && state.file() == file.file();
    }
  }

  @Override
  public ReplicaState get() {
    ReplicaState file = applied.get();
    Optional<Ahead> known = ahead.filter(found -> found.isAheadOf(file));
    if (known.isEmpty() && standsStill.getAsBoolean()) {
      known = Optional.of(new Ahead(file, List.of()));
    }
    ahead = known.map(this::readOn);
    return ahead.map(Ahead::state).orElse(file);
  }

  /** The schema changes that are ordered and not in the file yet, while nothing may be applied. */
  public List<OrderedSchema> schema() {
    long position = applied.get().position();
    return ahead.map(Ahead::schema).orElse(List.of()).stream()
        .filter(change -> change.position() > position)
        .toList();
  }

  private Ahead readOn(Ahead known) {
    ReplicaState from = known.state();
    long newest = logs.committed(LogId.ORDER);
    if (newest <= from.position()) {
      return known;
    }
    Decisions decisions = new Decisions(known, rules);
    long index = from.position();
    long term = from.term();
    while (index < newest) {
      OrderedLogs.Read read = logs.read(LogId.ORDER, index + 1);
      if (read instanceof OrderedLogs.Unavailable || needsApplier(index + 1, read)) {
        break;
      }
      index++;
      if (read instanceof OrderedLogs.Entry entry) {
        term = entry.term();
        decisions.take(index, entry);
      }
    }
    return new Ahead(
        new ReplicaState(
            term,
            index,
            from.file(),
            from.schemaVersion(),
            decisions.last,
            decisions.epochs,
            from.windowStart(),
            from.writers()),
        decisions.schema);
  }

  /** Only the applier can tell whether this file may pass a term, and whether a part counts. */
  private static boolean needsApplier(long index, OrderedLogs.Read read) {
    return read instanceof OrderedLogs.Entry found
        && EntryParser.orderLogEntry(index, found.bytes()).stream()
            .flatMap(entry -> entry.getItemsList().stream())
            .anyMatch(item -> item.hasTerm() || item.getRecord().getContinued());
  }

  /** Which change sets are accepted, and which epochs are open. */
  private static final class Decisions {
    private final OrderState order;
    private final Map<Integer, LastApplied> last;
    private final Map<Integer, Long> epochs;
    private final List<OrderedSchema> schema;

    Decisions(Ahead from, ProtocolRules rules) {
      order = new OrderState(from.state(), rules);
      last = new HashMap<>(from.state().last());
      epochs = new HashMap<>(from.state().minEpoch());
      schema = new ArrayList<>(from.schema());
    }

    void take(long index, OrderedLogs.Entry entry) {
      EntryParser.orderLogEntry(index, entry.bytes())
          .ifPresent(parsed -> parsed.getItemsList().forEach(item -> take(index, item)));
    }

    private void take(long index, OrderItem item) {
      if (item.hasEpoch()) {
        Epoch epoch = item.getEpoch();
        long opened = epoch.getRemoved() ? ReplicaState.REMOVED : epoch.getEpoch();
        epochs.put(epoch.getOrigin(), order.openEpoch(epoch.getOrigin(), opened));
        return;
      }
      Record record = item.getRecord();
      ChangeSetId id = ChangeSetId.of(record.getId());
      if (order.judge(id) != Verdict.ACCEPTED) {
        return;
      }
      order.accept(id, record.getMaxSeq(), record.getFile());
      last.put(
          id.origin(),
          new LastApplied(
              id.epoch(),
              id.number(),
              record.getMaxSeq(),
              new LogRow(record.getNewestSeq(), record.getMark()),
              record.getFile()));
      if (record.getSchemaCount() > 0) {
        schema.add(new OrderedSchema(record.getSchemaList(), id.origin(), record.getBase(), index));
      }
    }
  }
}
