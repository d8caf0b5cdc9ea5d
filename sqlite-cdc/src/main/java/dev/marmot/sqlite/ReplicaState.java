package dev.marmot.sqlite;

import java.util.Map;

/**
 * The protocol's bookkeeping, as committed in the SQLite file together with the rows. Immutable.
 *
 * @param term term of the position
 * @param position index in the order log up to which everything is applied; -1 when nothing is
 * @param file random identity of this SQLite file
 * @param last newest applied change set of each origin
 * @param minEpoch lowest live epoch of each origin
 * @param windowStart positions below this one are forgotten by the writer window
 * @param writers which nodes may write
 */
public record ReplicaState(
    long term,
    long position,
    long file,
    long schemaVersion,
    Map<Integer, LastApplied> last,
    Map<Integer, Long> minEpoch,
    long windowStart,
    WriterTerm writers) {
  /** An origin that is removed has this lowest epoch: no epoch of it is ever live again. */
  public static final long REMOVED = Long.MAX_VALUE;

  public ReplicaState {
    last = Map.copyOf(last);
    minEpoch = Map.copyOf(minEpoch);
  }

  /** Of a cluster that never had a primary. */
  public ReplicaState(
      long term,
      long position,
      long file,
      long schemaVersion,
      Map<Integer, LastApplied> last,
      Map<Integer, Long> minEpoch,
      long windowStart) {
    this(term, position, file, schemaVersion, last, minEpoch, windowStart, WriterTerm.NONE);
  }

  /**
   * The newest applied change set of one origin. Immutable.
   *
   * @param epoch epoch of the newest applied change set, 0 when none
   * @param number its number
   * @param maxSeq newest change log row of the origin's file that it covered
   * @param file identity of the origin's file when it captured
   * @param newest newest row that the log had then
   */
  public record LastApplied(long epoch, long number, long maxSeq, LogRow newest, long file) {
    public static final LastApplied NONE = new LastApplied(0, 0, 0, LogRow.NONE, 0);
  }

  public LastApplied lastOf(int origin) {
    return last.getOrDefault(origin, LastApplied.NONE);
  }

  /** Newest row of this file's change log that is applied; 0 when none is. */
  public long newestOwnSeq() {
    return newestSeqOf(file);
  }

  /** The same for any file. */
  public long newestSeqOf(long origin) {
    return last.values().stream()
        .filter(newest -> newest.file() == origin)
        .mapToLong(LastApplied::maxSeq)
        .max()
        .orElse(0);
  }

  /** Newest row that the log had when that change set was captured. */
  public long newestSeenOwnSeq() {
    return last.values().stream()
        .filter(newest -> newest.file() == file)
        .mapToLong(newest -> newest.newest().seq())
        .max()
        .orElse(0);
  }

  public long minEpochOf(int origin) {
    return minEpoch.getOrDefault(origin, 0L);
  }
}
