package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.WriterTerm;
import java.util.HashMap;
import java.util.Map;

/** The state that an apply transaction leaves when it commits. Confined to the applier thread. */
public final class NextState {
  public final ReplicaState before;
  public final Map<Integer, LastApplied> last;
  public final Map<Integer, Long> minEpoch;
  public long term;
  public long position;
  public long windowStart;
  public WriterTerm writers;

  public NextState(ReplicaState before) {
    this.before = before;
    this.last = new HashMap<>(before.last());
    this.minEpoch = new HashMap<>(before.minEpoch());
    this.term = before.term();
    this.position = before.position();
    this.windowStart = before.windowStart();
    this.writers = before.writers();
  }

  public ReplicaState toState() {
    return new ReplicaState(
        term,
        position,
        before.file(),
        before.schemaVersion(),
        last,
        minEpoch,
        windowStart,
        writers);
  }
}
