package dev.marmot.node.simulation;

import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.Slicer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/** The local writes of a file in memory. Confined to the simulation's thread. */
record MemorySource(
    MemoryDisk disk, Hazard hazard, BiConsumer<CapturedChanges, MemoryFile> observer)
    implements ChangeSource {
  @Override
  public ReplicaState state() {
    hazard.switchThreads();
    return disk.current().state();
  }

  /** The window of a file in memory waits for no origin. */
  @Override
  public long watermark() {
    return -1;
  }

  @Override
  public long newestSeq() {
    hazard.switchThreads();
    return disk.current().newestSeq;
  }

  @Override
  public Optional<CapturedChanges> capture(long afterSeq, CaptureLimits limits) {
    hazard.pass();
    MemoryFile file = disk.current();
    List<RowImage> rows = new ArrayList<>();
    long maxSeq = afterSeq;
    long bytes = 0;
    Collection<MemoryFile.Change> all = file.changesAfter(afterSeq);
    List<MemoryFile.Change> changes =
        all.stream().filter(change -> change.seq() <= limits.maxSeq()).toList();
    boolean complete = changes.size() == all.size();
    int most = changes.size() > limits.rows() ? limits.part() : limits.rows();
    for (MemoryFile.Change change : changes) {

      RowImage image = OpaqueRows.image(change.key(), file.rows.get(change.key()));
      bytes += Slicer.rawBytes(image);
      if (rows.size() == most || (!rows.isEmpty() && bytes > limits.bytes())) {
        complete = false;
        break;
      }
      rows.add(image);
      maxSeq = change.seq();
    }
    if (maxSeq == afterSeq) {
      return Optional.empty();
    }
    LogRow newest = new LogRow(file.newestSeq, file.mark(file.newestSeq));
    CapturedChanges captured =
        new CapturedChanges(rows, maxSeq, newest, file.position, 0, file.file, complete);
    observer.accept(captured, file);
    return Optional.of(captured);
  }

  @Override
  public void sync() {
    hazard.pass();
    disk.sync();
    hazard.pass();
  }
}
