package dev.marmot.node.simulation;

import static dev.marmot.node.simulation.TwinStore.same;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.ReplicaStore.WriterEntry;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowMove;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** One apply transaction on both stores of a {@link TwinStore}. */
final class TwinTransaction implements ApplyTransaction {
  private final ApplyTransaction memory;
  private final ApplyTransaction real;
  private final long memoryFile;
  private final long realFile;

  TwinTransaction(ApplyTransaction memory, ApplyTransaction real, long memoryFile, long realFile) {
    this.memory = memory;
    this.real = real;
    this.memoryFile = memoryFile;
    this.realFile = realFile;
  }

  @Override
  public ReplicaRow row(RowImage image) {
    return new TwinRow(memory.row(image), real);
  }

  @Override
  public RowImage under(RowImage image, long key) {
    return memory.under(image, key);
  }

  @Override
  public List<KeyReference> references(RowImage image) {
    List<KeyReference> references = memory.references(image);
    same("references", references, real.references(image));
    return references;
  }

  @Override
  public Optional<RowMove> moveOf(int origin, String table, long key) {
    Optional<RowMove> move = memory.moveOf(origin, table, key);
    same("moves", move, real.moveOf(origin, table, key));
    return move;
  }

  @Override
  public boolean remembersMoves(int origin) {
    return memory.remembersMoves(origin);
  }

  @Override
  public void followReferences(List<RowMove> moves) {
    memory.followReferences(moves);
    real.followReferences(moves);
  }

  @Override
  public void move(RowMove move) {
    memory.move(move);
    real.move(move);
  }

  @Override
  public void forgetMoves(int origin, long position) {
    memory.forgetMoves(origin, position);
    real.forgetMoves(origin, position);
  }

  @Override
  public void forEachParked(Consumer<Parked> visitor) {
    List<Parked> here = new ArrayList<>();
    List<Parked> there = new ArrayList<>();
    memory.forEachParked(here::add);
    real.forEachParked(there::add);
    same("all parked", TwinRow.parkedText(here), TwinRow.parkedText(there));
    here.forEach(visitor);
  }

  @Override
  public void unpark(Parked parked) {
    memory.unpark(parked);
    real.row(parked.image()).unpark();
  }

  @Override
  public List<Held> heldBefore(long id, int limit) {
    List<Held> held = memory.heldBefore(id, limit);
    same("all held", TwinRow.heldText(held), TwinRow.heldText(real.heldBefore(id, limit)));
    return held;
  }

  @Override
  public void conflict(Conflict conflict) {
    memory.conflict(conflict);
    real.conflict(conflict);
  }

  @Override
  public void settleUpTo(long maxSeq) {
    memory.settleUpTo(maxSeq);
    real.settleUpTo(maxSeq);
  }

  @Override
  public void trimChangeLog(long maxSeq) {
    memory.trimChangeLog(maxSeq);
    real.trimChangeLog(maxSeq);
  }

  @Override
  public void last(int origin, LastApplied last) {
    memory.last(origin, last);
    long file = last.file() == memoryFile ? realFile : last.file();
    real.last(
        origin, new LastApplied(last.epoch(), last.number(), last.maxSeq(), last.newest(), file));
  }

  @Override
  public void minEpoch(int origin, long epoch) {
    memory.minEpoch(origin, epoch);
    real.minEpoch(origin, epoch);
  }

  @Override
  public void addWriters(WriterEntry entry) {
    memory.addWriters(entry);
    real.addWriters(entry);
  }

  @Override
  public void windowStart(long position) {
    memory.windowStart(position);
    real.windowStart(position);
  }

  @Override
  public void position(long term, long index) {
    memory.position(term, index);
    real.position(term, index);
  }

  @Override
  public long lockedNanos() {
    return memory.lockedNanos();
  }

  @Override
  public long freedNanos() {
    return memory.freedNanos();
  }

  /** The real one commits inside the memory store's commit, so that a crash hits both or none. */
  @Override
  public void commit() {
    memory.commit();
  }

  @Override
  public void close() {
    memory.close();
    real.close();
  }
}
