package dev.marmot.node.replication.origin;

import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.replication.order.EpochCounter;
import dev.marmot.node.replication.order.OlderCopyCheck;
import dev.marmot.node.replication.order.OlderCopyException;
import dev.marmot.node.replication.order.OrderState;
import dev.marmot.node.replication.order.Outlines;
import dev.marmot.proto.v1.Epoch;
import dev.marmot.proto.v1.Fence;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.Record;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CaptureLimits.Prefix;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.EpochNumber;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends this node's own changes: opens an epoch, captures what the application committed, proposes
 * its chunks to the data shards, then its record to the order log, and retries until it is decided
 * (docs/internals/protocol.md#origin). Confined to the origin's thread; answers of the logs are
 * queued and handled in the next {@link #step}.
 */
public final class Origin {
  private static final Logger log = LoggerFactory.getLogger(Origin.class);

  private final int self;
  private final ChangeSource store;
  private final Supplier<ReplicaState> decided;
  private final EpochCounter counter;
  private final OriginOptions options;
  private final ProtocolRules rules;
  private final Cutter cutter;
  private final LargeTransactions large;
  private final Proposals proposals;
  private final ChunkSender chunkSender;
  private final Outlines outlines;
  private final Deque<Fence> fences = new ArrayDeque<>();
  private final Flight flight;
  private final BlockingQueue<CompletableFuture<Long>> asking = new LinkedBlockingQueue<>();

  /** Ids of the schema changes that were sent in this epoch. */
  private final Set<Long> sentSchema = new HashSet<>();

  private long epoch;
  private long number;
  private long capturedSeq;
  private LogRow newest = LogRow.NONE;
  private Attempt hello = new Attempt();
  private RecordSender recordSender;
  private NewValues values;
  private volatile OwnWatermark watermark = new OwnWatermark();
  private boolean splitting;
  private boolean withholds;
  private boolean continuing;
  private boolean sentSchemaChange;

  /** Whether the last look at the file has left nothing to capture. */
  private boolean drained;

  private long gatherUntil = Long.MIN_VALUE;
  private final AtomicLong splits = new AtomicLong();
  private volatile Progress progress = new Progress(0, 0, false);
  private volatile long partRows;

  /**
   * @param self this node's id
   * @param decided where this node stands in the order log: the file may be told later
   * @param wake called, from any thread, when an answer waits for the next step
   */
  public Origin(
      int self,
      OrderedLogs logs,
      ChangeSource store,
      Supplier<ReplicaState> decided,
      ChunkIndex chunks,
      EpochCounter counter,
      OriginOptions options,
      ProtocolRules rules,
      Runnable wake) {
    this.self = self;
    this.store = store;
    this.decided = decided;
    this.counter = counter;
    this.options = options;
    this.rules = rules;
    this.cutter = new Cutter(self, logs::shards, options.inlineLimit(), rules);
    this.large = new LargeTransactions(options.limits());
    this.proposals = new Proposals(logs, options.retryAfter(), wake);
    this.chunkSender = new ChunkSender(chunks, logs::shards, proposals);
    this.outlines = chunks.outlines();
    this.flight = new Flight(options, rules, outlines);
    store.beginSending();
    store.sendKeyStateIf(
        () -> decided.get().writers().hasOneWriter() && decided.get().writers().primary() == self);
    this.recordSender = new RecordSender(proposals, rules);
    this.values = new NewValues(store::revives);
  }

  /** Opens a new epoch: what was in flight before is dead, its keys are still in the change log. */
  public void open() {
    long before = Math.max(counter.load(), decided.get().minEpochOf(self));
    long opened = EpochNumber.after(before, rules.keep(Rule.DRAWN_EPOCHS) ? counter.draw() : 1);
    if (!rules.keep(Rule.NEW_EPOCH_AT_START)) {
      opened = Math.max(1, decided.get().minEpochOf(self));
    }
    counter.store(opened);
    epoch = opened;
    number = 0;
    capturedSeq = 0;
    drained = false;
    continuing = false;
    newest = LogRow.NONE;
    flight.land(f -> true);
    sentSchema.clear();
    watermark = new OwnWatermark();
    values = new NewValues(store::revives);
    hello = new Attempt();
    recordSender = new RecordSender(proposals, rules);
  }

  /**
   * Does everything that can be done now.
   *
   * @param now milliseconds of a clock that never goes back
   * @return when to step again at the latest, on the same clock
   */
  public long step(long now) {
    return step(now, true);
  }

  /**
   * The same; if the file is not {@code written} since the last step, only what was left there is
   * captured.
   */
  public long step(long now, boolean written) {
    drained &= !written;
    proposals.handle(now);
    withholds = false;
    ReplicaState state = decided.get();
    long live = state.minEpochOf(self);
    if (live == ReplicaState.REMOVED) {
      progress = new Progress(epoch, 0, false);
      return Long.MAX_VALUE;
    }
    if (counter.isForeign(live) && rules.keep(Rule.FOREIGN_EPOCH_STOPS)) {
      throw new OlderCopyException(OlderCopyCheck.foreign(self, live));
    }
    if (live > epoch && rules.keep(Rule.REOPEN_ENDED_EPOCH)) {
      open();
    }
    decide(state);
    if (live == epoch) {
      counter.settled(epoch);
    } else {
      sayHello(now);
    }
    if (live == epoch || !rules.keep(Rule.CAPTURE_WHEN_READY)) {
      while (capture(state, now)) {
        chunkSender.send(flight.all(), now);
        if (sentSchemaChange) {
          recordSender.send(flight.all(), now); // the next capture may wait for a further one
        }
      }
    }
    boolean ready = live == epoch; // a capture may have opened another one
    chunkSender.send(flight.all(), now);
    recordSender.send(flight.all(), now);
    progress = new Progress(epoch, flight.all().size(), ready);
    partRows = flight.partRows();
    return Math.min(wakeAt(ready), now < captureAt() ? captureAt() : Long.MAX_VALUE);
  }

  /** Drops what the order log has decided; what was ordered without effect is proposed again. */
  private void decide(ReplicaState state) {
    LastApplied last = state.lastOf(self);
    // A part is applied only after the last one, and must make room for that.
    flight.land(
        f ->
            OrderState.covers(last, f.id())
                || (f.record().getContinued() && f.recordAttempt().isCommitted()));
    for (InFlight f : flight.all()) {
      long at = f.recordAttempt().committedAt();
      if (at >= 0 && at <= state.position()) {
        f.recordAttempt().again(); // it was a gap
      }
    }
    if (hello.committedAt() >= 0 && hello.committedAt() <= state.position()) {
      hello.again();
    }
  }

  private void sayHello(long now) {
    if (hello.isDue(now)) {
      Epoch item = Epoch.newBuilder().setOrigin(self).setEpoch(epoch).build();
      OrderItem hi = OrderItem.newBuilder().setEpoch(item).build();
      proposals.propose(LogId.ORDER, EntryBuilder.order(List.of(hi)), List.of(hello));
    }
  }

  private boolean isBetweenParts() {
    return continuing || flight.awaitsParts();
  }

  private long captureAt() {
    return isBetweenParts() || splitting
        ? gatherUntil
        : gatherUntil + options.backoffMillis(flight.all().size());
  }

  /** Takes one change set from the file; false when there is nothing to take or no room for it. */
  private boolean capture(ReplicaState state, long now) {
    if (!flight.hasRoom()) {
      return false;
    }
    LastApplied last = state.lastOf(self);
    boolean after = isOfFile(last, state) && rules.keep(Rule.CAPTURE_AFTER_MAX_SEQ);
    long from = Math.max(capturedSeq, after ? last.maxSeq() : 0);
    boolean betweenParts = isBetweenParts();
    Fence fence = betweenParts ? null : fences.poll(); // it would count as the last part
    if (fence != null) {
      sendEmpty(Record.newBuilder().setFence(fence), from, state);
      return true;
    }
    boolean announces = !betweenParts && holdsWindow(state);
    if (now < captureAt() || (drained && !announces)) {
      return false;
    }
    long newestSeq = watermark.newestSeq(store, state, from, now);
    large.look(newestSeq, now);
    long waiting = newestSeq - from;
    if (waiting <= 0) {
      drained = true;
      flight.endParts();
      OptionalLong announced = announces ? watermark.take(from) : OptionalLong.empty();
      announced.ifPresent(it -> sendEmpty(Record.newBuilder().setWatermark(it), from, state));
      return announced.isPresent();
    }
    if (flight.underWay() > 0 && !betweenParts && waiting < options.gatherRows()) {
      return false;
    }
    Optional<CapturedChanges> captured = store.capture(from, limits(from));
    if (captured.isEmpty()) {
      return large.forget();
    }
    // An entry's schema changes precede all its rows, so only its first part can bring one.
    if (flight.awaitsParts() && hasSchemaChange(captured.get())) {
      flight.endParts();
      return false; // it is captured again
    }
    boolean standby = !state.writers().mayWrite(self) && rules.keep(Rule.STANDBY_SENDS_NOTHING);
    withholds = standby && captured.get().hasCommits();
    if (withholds) {
      return false;
    }
    send(captured.get(), standby, state, now);
    drained = capturedSeq >= newestSeq && captured.get().complete() && !sentSchemaChange;
    return true;
  }

  /**
   * Whether the other nodes may keep writers only because of this origin's watermark. Thread-safe.
   */
  private boolean holdsWindow(ReplicaState state) {
    return watermark.isReached(state) && state.writers().mayWrite(self);
  }

  private void sendEmpty(Record.Builder record, long from, ReplicaState state) {
    LastApplied last = state.lastOf(self);
    LogRow known = newest.seq() == 0 && isOfFile(last, state) ? last.newest() : newest;
    flight.add(cutter.empty(nextId(), record, from, known, state));
    number++;
  }

  private boolean isOfFile(LastApplied last, ReplicaState state) {
    return last.file() == state.file() || !rules.keep(Rule.FILE_IDENTITY);
  }

  /**
   * If sending a part fails, the rest is captured anew. The parts so far have rows as later
   * transactions left them, so all of the log must follow.
   */
  private CaptureLimits limits(long from) {
    CaptureLimits split = large.limits(from);
    if (!joins()) {
      return split;
    }
    boolean behindPart = flight.awaitsParts() || splitting;
    Prefix prefix = rules.keep(Rule.PREFIX_IS_UNTOUCHED) ? Prefix.UNTOUCHED : Prefix.ANY;
    return options.limits().orAll().orPrefix(behindPart ? Prefix.NEVER : prefix);
  }

  private void send(CapturedChanges taken, boolean standby, ReplicaState state, long now) {
    if (rules.keep(Rule.SYNC_BEFORE_SENDING)) {
      store.sync(); // sent implies durable here
    }
    CapturedChanges changes = standby ? taken.with(List.of()) : withoutSent(taken);
    boolean part = !changes.complete() && state.writers().hasOneWriter() && !standby;
    boolean joined =
        flight.awaitsParts()
            || (joins()
                && !standby
                && !changes.complete()
                && (changes.schema().isEmpty() || rules.keep(Rule.SCHEMA_JOINS_ITS_PARTS)));
    Record.Builder record = Record.newBuilder().setContinued(part);
    if (changes.complete() && !changes.unfinished() && state.writers().mayWrite(self)) {
      watermark.take(changes.maxSeq()).ifPresent(record::setWatermark);
    }
    Map<LargeValue, Long> fresh = values.of(changes, state.writers());
    InFlight next =
        joined
            ? cutter.part(nextId(), changes, fresh, record)
            : cutter.cut(nextId(), changes, fresh, outlines, record);
    flight.add(next);
    sentSchemaChange = !changes.schema().isEmpty();
    continuing = part;

    number++; // not before: a number without a change set would be a gap for ever
    capturedSeq = taken.maxSeq();
    newest = taken.newest();
    log.atDebug()
        .addKeyValue("changeSet", next.id())
        .addKeyValue("rows", taken.rows().size())
        .addKeyValue("bytes", next.bytes())
        .addKeyValue("changeLogRow", capturedSeq)
        .log("captured");
    countSplit(taken);
    gatherUntil = now + options.gatherMillis(taken.rows().size(), taken.complete());
  }

  /** Whether parts share an entry now. A primary's do not once their entry has ended early. */
  private boolean joins() {
    return options.whole() && (flight.awaitsParts() || !continuing);
  }

  private boolean hasSchemaChange(CapturedChanges captured) {
    return captured.schema().stream()
        .anyMatch(part -> part.getSearchIndexes().isEmpty() && isUnsent(part));
  }

  private CapturedChanges withoutSent(CapturedChanges captured) {
    List<SchemaPart> news = captured.schema().stream().filter(this::isUnsent).toList();
    news.forEach(part -> sentSchema.add(part.getId()));
    return captured.with(news);
  }

  /** The file lists its schema changes until they are ordered, the state of an index only once. */
  private boolean isUnsent(SchemaPart part) {
    return !part.getSearchIndexes().isEmpty() || !sentSchema.contains(part.getId());
  }

  /** What is larger than a change set may be, a long backlog too, is not one transaction there. */
  private void countSplit(CapturedChanges captured) {
    boolean split = !captured.complete() && !flight.awaitsParts();
    if (split) {
      splits.incrementAndGet();
      if (!splitting) {
        log.atWarn()
            .addKeyValue("rows", captured.rows().size())
            .addKeyValue("maxRows", options.limits().rows())
            .addKeyValue("maxBytes", options.limits().bytes())
            .log(
                "too many changes for one change set: other nodes apply them in several"
                    + " transactions");
      }
    }
    splitting = split;
  }

  private ChangeSetId nextId() {
    return new ChangeSetId(self, epoch, number + 1);
  }

  private long wakeAt(boolean ready) {
    long at = Math.min(chunkSender.wakeAt(flight.all()), recordSender.wakeAt(flight.all()));
    return ready ? at : Math.min(at, hello.wakeAt());
  }

  /** The newest committed change log row, read on the origin's thread. Thread-safe. */
  public CompletionStage<Long> newestSeq() {
    CompletableFuture<Long> newest = new CompletableFuture<>();
    asking.add(newest);
    proposals.later(now -> tellNewestSeq());
    return newest;
  }

  /** One look serves all who have asked before it. */
  private void tellNewestSeq() {
    if (asking.isEmpty()) {
      return;
    }
    List<CompletableFuture<Long>> asked = new ArrayList<>();
    asking.drainTo(asked);
    drained = false;
    try {
      store.captureSchemaChange(); // a barrier must count what a migration has committed
      long newest = store.newestSeq();
      asked.forEach(one -> one.complete(newest));
    } catch (RuntimeException e) {
      asked.forEach(one -> one.completeExceptionally(e));
    }
  }

  /** Asks for a fence; it is proposed as a change set of this node. Thread-safe. */
  public void propose(Fence fence) {
    proposals.later(now -> fences.add(fence));
  }

  /** Whether it may have something to do because the node has moved on. Thread-safe. */
  public boolean isConcernedBy(ReplicaState before, ReplicaState now) {
    Progress last = progress;
    return last.inFlight() > 0
        || !last.ready()
        || holdsWindow(now)
        || now.minEpochOf(self) != before.minEpochOf(self)
        || now.lastOf(self).number() != before.lastOf(self).number()
        || now.writers().number() != before.writers().number();
  }

  /** Whether the last step found commits that a standby must not send. */
  public boolean withholds() {
    return withholds;
  }

  /** How often a change set was cut off because of its size. Thread-safe. */
  public long splits() {
    return splits.get();
  }

  /** Rows so far of the large transaction that is being sent; 0 if there is none. Thread-safe. */
  public long partRows() {
    return partRows;
  }

  /** How far this node's own changes are. Thread-safe. */
  public Progress progress() {
    return progress;
  }

  /**
   * A look at the origin from outside. Immutable.
   *
   * @param ready the own epoch is applied here, so changes are captured
   */
  public record Progress(long epoch, int inFlight, boolean ready) {}
}
