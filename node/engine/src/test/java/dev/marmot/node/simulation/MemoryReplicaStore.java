package dev.marmot.node.simulation;

import dev.marmot.node.simulation.MemoryFile.Change;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.InstallTransaction;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.Outlook;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaStore;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.StagedReplica;
import dev.marmot.sqlite.codec.Slicer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A replica store in memory, for one life of a node's process: the plainest reading of the
 * contract. What it holds lives on a {@link MemoryDisk}, which the application writes too. Confined
 * to the simulation's thread.
 */
final class MemoryReplicaStore implements ReplicaStore {
  /** Sees what the process does with the file. */
  interface Observer {
    /** A capture read this, in this state of the file. */
    void captured(CapturedChanges changes, MemoryFile file);

    /** An apply transaction led from one state of the file to the next. */
    void applied(MemoryFile before, MemoryFile after);
  }

  private final MemoryDisk disk;
  private final Observer observer;
  private final Hazard hazard;
  private final Set<Sabotage> sabotage;
  private Runnable wake = () -> {};
  private boolean writing;
  private Runnable alsoCommit = () -> {};

  MemoryReplicaStore(MemoryDisk disk, Observer observer, Hazard hazard, Set<Sabotage> sabotage) {
    this.disk = disk;
    this.observer = observer;
    this.hazard = hazard;
    this.sabotage = sabotage;
  }

  /** An application committed: tells the process. */
  void applicationCommitted() {
    wake.run();
  }

  /** Something that is committed with the transaction that is open. */
  void alsoCommit(Runnable other) {
    alsoCommit = other;
  }

  /** Whether an apply transaction holds the write lock. */
  boolean isWriting() {
    return writing;
  }

  @Override
  public ReplicaState state() {
    hazard.switchThreads();
    return disk.current().state();
  }

  @Override
  public List<WriterEntry> writers() {
    return List.copyOf(disk.current().writers);
  }

  @Override
  public ApplyTransaction begin() {
    hazard.pass();
    writing = true;
    return new MemoryApplyTransaction(
        disk.current(), this::commit, () -> writing = false, hazard, sabotage);
  }

  private void commit(MemoryFile before, MemoryFile after) {
    alsoCommit.run();
    disk.commit(after, List.of());
    observer.applied(before, after);
  }

  @Override
  public StagedReplica stage() {
    return new MemoryStagedReplica(disk.current(), hazard, sabotage);
  }

  @Override
  public List<WriterEntry> writers(Snapshot snapshot) {
    return List.copyOf(MemorySnapshot.of(snapshot).writers);
  }

  @Override
  public InstallTransaction install(Snapshot snapshot) {
    hazard.pass();
    writing = true;
    return new MemoryInstallTransaction(
        disk.current(), MemorySnapshot.of(snapshot), this::commit, () -> writing = false, hazard);
  }

  @Override
  public Optional<CapturedChanges> capture(long afterSeq, CaptureLimits limits) {
    hazard.pass();
    MemoryFile file = disk.current();
    List<RowImage> rows = new ArrayList<>();
    long maxSeq = afterSeq;
    long bytes = 0;
    boolean complete = heldBackRows() == 0; // what such a row gave up, others may take before it
    List<RowKey> withdrawn = new ArrayList<>();
    Collection<Change> all = file.changesAfter(afterSeq).values();
    List<Change> changes = all.stream().filter(change -> change.seq() <= limits.maxSeq()).toList();
    complete &= changes.size() == all.size();
    int most = changes.size() > limits.rows() ? limits.part() : limits.rows();
    for (Change change : changes) {
      boolean travels = change.withdrawn() || !file.isLarge(change.key());
      RowImage image = image(file, change);
      bytes += travels ? Slicer.rawBytes(image) : 0;
      if (rows.size() == most || (!rows.isEmpty() && bytes > limits.bytes())) {
        complete = false;
        file.goneBetween(afterSeq, maxSeq).forEach(gone -> rows.add(image(file, gone, null)));
        break;
      }
      if (travels) {
        rows.add(image);
      }
      if (travels && file.isLarge(change.key())) {
        withdrawn.add(change.key());
      }
      maxSeq = change.seq();
    }
    if (maxSeq == afterSeq) {
      return Optional.empty();
    }
    CapturedChanges captured =
        new CapturedChanges(
            rows,
            maxSeq,
            new LogRow(file.newestSeq, file.mark(file.newestSeq)),
            file.position,
            0,
            file.file,
            complete);
    observer.captured(captured, file);
    logAgain(withdrawn);
    return Optional.of(captured);
  }

  /** What is captured must not cover rows that are there, though it says that they are gone. */
  private void logAgain(List<RowKey> withdrawn) {
    if (!withdrawn.isEmpty()) {
      beginWriting();
      MemoryFile next = disk.current().copy();
      withdrawn.forEach(next::logChange);
      disk.commit(next, List.of());
      hazard.pass();
    }
  }

  /** A thread that cannot have the write lock gives up, and tries again later. */
  private void beginWriting() {
    hazard.pass();
    if (writing) {
      throw new Hazard.Failure();
    }
  }

  private static RowImage image(MemoryFile file, Change change) {
    RowKey key = change.key();
    return image(file, change, file.isLarge(key) ? null : file.rows.get(key));
  }

  private static RowImage image(MemoryFile file, Change change, @Nullable RowImage stored) {
    RowKey key = change.key();
    boolean over = file.skipped.contains(key) || file.parked.containsKey(key);
    return SampleTable.captured(
        stored != null ? stored : SampleTable.tombstone(key), over, change.inserted());
  }

  @Override
  public long newestSeq() {
    hazard.switchThreads();
    return disk.current().newestSeq;
  }

  @Override
  public int mark(long seq) {
    return disk.current().mark(seq);
  }

  @Override
  public long pendingChanges(long applied) {
    return disk.current().changeLog.stream().filter(change -> change.seq() > applied).count();
  }

  @Override
  public long pendingChanges() {
    return pendingChanges(disk.current().settledSeq);
  }

  @Override
  public Outlook outlook() {
    return new Outlook() {
      @Override
      public long otherCommits() {
        return 0; // nobody waits for them here
      }

      @Override
      public boolean keepsAside() {
        MemoryFile file = disk.current();
        return !(file.parked.isEmpty() && file.hidden.isEmpty() && file.skipped.isEmpty());
      }

      @Override
      public boolean remembersMoves(int origin) {
        return disk.current().moves.stream().anyMatch(move -> move.origin() == origin);
      }

      @Override
      public boolean hasUniqueIndexes(String table) {
        return SampleTable.named(table).uniqueColumns() > 0;
      }
    };
  }

  @Override
  public void sync() {
    hazard.pass();
    disk.sync();
    hazard.pass();
  }

  @Override
  public void onCommit(Runnable wake) {
    this.wake = wake;
  }

  @Override
  public OptionalLong heldSchema() {
    return disk.current().held.isEmpty() ? OptionalLong.empty() : OptionalLong.of(0);
  }

  @Override
  public int heldBackRows() {
    return heldBackKeys().size();
  }

  @Override
  public Set<Long> heldBackKeys() {
    MemoryFile file = disk.current();
    return file.large.stream()
        .filter(file::isLarge)
        .map(key -> SampleTable.tombstone(key).keyHash())
        .collect(Collectors.toSet());
  }

  @Override
  public void withdraw(Set<Long> keyHashes) {
    beginWriting();
    MemoryFile next = disk.current().copy();
    next.withdraw(
        SampleTable.KEYS.stream()
            .filter(next::isLarge)
            .filter(key -> keyHashes.contains(SampleTable.tombstone(key).keyHash()))
            .toList());
    disk.commit(next, List.of());
    wake.run();
  }

  @Override
  public List<String> warnings() {
    return List.of();
  }

  @Override
  public void close() {}
}
