package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.mirror.WriterLog;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Moves the origins' watermarks with the order log (docs/internals/merging.md#watermarks). Confined
 * to one apply transaction.
 */
final class Watermarks {
  private final ApplyTransaction tx;
  private final WriterLog writers;

  /** By origin. They count after the present entry, whose own rows still need the former ones. */
  private final Map<Integer, Long> next = new LinkedHashMap<>();

  Watermarks(ApplyTransaction tx, WriterLog writers) {
    this.tx = tx;
    this.writers = writers;
  }

  void note(ChangeSet changes) {
    if (changes.watermark().isPresent() && mayWrite(tx.state(), changes.origin())) {
      next.put(changes.origin(), changes.watermark().getAsLong());
    }
  }

  /** The term has changed, and with it the origins that may write. */
  void reviewAll() {
    tx.state().minEpoch().keySet().stream().sorted().forEach(this::review);
  }

  /** An origin that may write needs all that is kept, until it announces a watermark. */
  void review(int origin) {
    if (!mayWrite(tx.state(), origin)) {
      next.put(origin, WriterEntry.NO_WATERMARK);
    } else if (writers.watermark(origin) == WriterEntry.NO_WATERMARK) {
      next.put(origin, Math.max(-1, writers.start() - 1));
    }
  }

  private static boolean mayWrite(ReplicaState state, int origin) {
    return state.minEpochOf(origin) != ReplicaState.REMOVED && state.writers().mayWrite(origin);
  }

  void endEntry(long position) {
    next.forEach(
        (origin, watermark) -> {
          if (watermark != writers.watermark(origin)) {
            WriterEntry entry = WriterEntry.watermark(position, origin, watermark);
            writers.add(entry);
            tx.addWriters(entry);
          }
        });
    next.clear();
  }
}
