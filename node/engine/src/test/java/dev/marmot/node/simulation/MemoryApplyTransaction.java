package dev.marmot.node.simulation;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.RowMove;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * An apply transaction on a copy of the file, which also watches over the contract: a call that no
 * correct protocol makes is a {@link Violation}. Confined to the simulation's thread.
 */
final class MemoryApplyTransaction implements ApplyTransaction {
  private final MemoryFile before;
  private final MemoryFile next;
  private final BiConsumer<MemoryFile, MemoryFile> onCommit;
  private final Runnable onEnd;
  private final Hazard hazard;
  private final Set<Sabotage> sabotage;
  final Map<RowKey, Long> pending;
  private final Set<RowKey> settled = new HashSet<>();

  /** Keys that were settled for the record at hand, with what its echo must find there. */
  private final Map<RowKey, Optional<RowImage>> echoes = new HashMap<>();

  final Set<RowKey> vacated = new HashSet<>();
  private boolean open = true;

  MemoryApplyTransaction(
      MemoryFile before,
      BiConsumer<MemoryFile, MemoryFile> onCommit,
      Runnable onEnd,
      Hazard hazard,
      Set<Sabotage> sabotage) {
    this.before = before;
    this.next = before.copy();
    this.onCommit = onCommit;
    this.onEnd = onEnd;
    this.hazard = hazard;
    this.sabotage = sabotage;
    this.pending = new HashMap<>(before.pending());
    next.notes.clear();
  }

  @Override
  public ReplicaRow row(RowImage image) {
    return new MemoryRow(this, next, image);
  }

  void settle(RowKey key) {
    if (pending.remove(key) != null) {
      settled.add(key);
      echoes.put(key, Optional.ofNullable(next.rows.get(key)));
    }
  }

  void checkChange(String what, RowKey key) {
    Violation.check(open, "%s after the end of the transaction", what);
    hazard.pass();
    Violation.check(
        !pending.containsKey(key),
        "%s of %s although a local write of it is pending",
        what,
        SampleTable.show(key));
  }

  /** An own change set comes back: nothing else may stand there than what was captured. */
  void checkEcho(RowKey key, Optional<RowImage> image) {
    Optional<RowImage> expected = echoes.remove(key);
    if (expected != null) {
      boolean same =
          expected.isPresent() == image.isPresent()
              && (expected.isEmpty() || expected.get().sameContent(image.orElseThrow()));
      Violation.check(
          same,
          "an own echo changes the settled row %s: %s becomes %s",
          SampleTable.show(key),
          expected.map(RowImage::values),
          image.map(RowImage::values));
    }
  }

  @Override
  public RowImage under(RowImage image, long key) {
    return SampleTable.of(image).under(image, key);
  }

  @Override
  public List<KeyReference> references(RowImage image) {
    return SampleTable.of(image).references();
  }

  @Override
  public Optional<RowMove> moveOf(int origin, String table, long key) {
    return next.moves.stream().filter(move -> isOf(move, origin, table, key)).findFirst();
  }

  private static boolean isOf(RowMove move, int origin, String table, long key) {
    return move.origin() == origin && move.table().equals(table) && move.from() == key;
  }

  @Override
  public boolean remembersMoves(int origin) {
    return next.moves.stream().anyMatch(move -> move.origin() == origin);
  }

  @Override
  public void move(RowMove move) {
    next.moves.removeIf(old -> isOf(old, move.origin(), move.table(), move.from()));
    next.moves.add(move);
  }

  @Override
  public void followReferences(List<RowMove> moves) {
    next.followReferences(moves, pending.keySet());
  }

  @Override
  public void forgetMoves(int origin, long position) {
    next.moves.removeIf(move -> move.origin() == origin && move.position() <= position);
  }

  /** What is pending under one key is so under that of another image. */
  void move(RowKey from, RowImage there) {
    RowKey to = SampleTable.key(there);
    Violation.check(
        !next.rows.containsKey(to) && !pending.containsKey(to),
        "%s moves to %s, where a row is",
        SampleTable.show(from),
        SampleTable.show(to));
    next.move(from, there);
    Long seq = pending.remove(from);
    if (seq != null) {
      pending.put(to, seq);
    }
  }

  @Override
  public void forEachParked(Consumer<Parked> visitor) {
    List.copyOf(next.parked.values()).forEach(visitor);
  }

  @Override
  public void unpark(Parked parked) {
    next.parked.remove(parked.key());
  }

  @Override
  public List<Held> heldBefore(long id, int limit) {
    return next.held.values().stream()
        .filter(held -> held.id() < id)
        .sorted(Comparator.comparingLong(Held::id).reversed())
        .limit(limit)
        .toList();
  }

  @Override
  public void conflict(Conflict conflict) {
    next.addConflict(conflict.onlyIfWrittenIn(Optional.empty())); // it keeps no writer history
  }

  @Override
  public void settleUpTo(long maxSeq) {
    pending
        .entrySet()
        .removeIf(
            key ->
                key.getValue() <= maxSeq
                    && !next.isLarge(key.getKey())
                    && settled.add(key.getKey()));
  }

  @Override
  public void trimChangeLog(long maxSeq) {
    next.trimChangeLog(maxSeq);
    if (sabotage.contains(Sabotage.SEQ_REUSED) && next.newestSeq <= maxSeq) {
      next.changeLog.clear();
      next.newestSeq = 0;
      next.settledSeq = 0;
    }
  }

  @Override
  public void last(int origin, LastApplied last) {
    next.last.put(origin, last);
    echoes.clear();
  }

  @Override
  public void minEpoch(int origin, long epoch) {
    next.minEpoch.put(origin, epoch);
  }

  @Override
  public void addWriters(WriterEntry entry) {
    next.writers.addLast(entry);
    echoes.clear();
  }

  @Override
  public void windowStart(long position) {
    next.windowStart = position;
    next.writers.removeIf(entry -> entry.position() < position);
  }

  @Override
  public void position(long term, long index) {
    next.term = term;
    next.position = index;
  }

  /** Nothing waits here. */
  @Override
  public long lockedNanos() {
    return 0;
  }

  @Override
  public long freedNanos() {
    return 0;
  }

  @Override
  public void commit() {
    Violation.check(open, "commit after the end of the transaction");
    hazard.pass();
    open = false;
    checkComplete();
    onCommit.accept(before, next);
    onEnd.run();
    hazard.pass();
  }

  private void checkComplete() {
    Violation.check(vacated.isEmpty(), "vacated rows were not written again: %s", vacated);
    for (RowKey key : next.pending().keySet()) {
      Violation.check(
          !settled.contains(key),
          "%s was settled, but its change log rows are kept",
          SampleTable.show(key));
      Violation.check(
          !next.parked.containsKey(key), "%s is parked and pending", SampleTable.show(key));
    }
    Violation.check(
        next.pending().keySet().containsAll(next.hidden.keySet()),
        "%s hide what the order log has, and not all are pending",
        next.hidden.keySet().stream().map(SampleTable::show).toList());
    for (RowKey key : next.parked.keySet()) {
      Violation.check(
          !next.rows.containsKey(key), "%s is parked and stored", SampleTable.show(key));
    }
  }

  @Override
  public void close() {
    open = false;
    onEnd.run();
  }
}
