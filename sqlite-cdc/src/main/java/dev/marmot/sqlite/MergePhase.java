package dev.marmot.sqlite;

/**
 * What the order log has said about the mirror's role (docs/internals/merging.md#phases). The file
 * and its mirror both store it. Immutable.
 *
 * @param decidedSince the mirror has the history from this position on; -1 before its first change
 *     set
 * @param termSince position of a primary's term whose earlier writes may still be on their way, so
 *     that tables go on merging; -1 for none
 */
public record MergePhase(long decidedSince, long termSince) {
  /** The key in {@code __marmot_meta}. Snapshots keep it. */
  public static final String KEY = "merge_phase";

  public static final MergePhase NONE = new MergePhase(-1, -1);

  public boolean isDecided() {
    return decidedSince >= 0;
  }

  /** Whether a mirror decides, because concurrent writes can still be ordered. */
  public boolean needsMirror(boolean oneWriter) {
    return !oneWriter || outlastsTerm();
  }

  public boolean outlastsTerm() {
    return termSince >= 0;
  }

  /** Whether a seed counts whose origin had seen the order log up to this position. */
  public boolean acceptsSeed(long after) {
    return decidedSince <= after;
  }

  /** Reads a {@link #text}. */
  public static MergePhase parse(String text) {
    int space = text.indexOf(' ');
    return new MergePhase(
        Long.parseLong(text.substring(0, space)), Long.parseLong(text.substring(space + 1)));
  }

  public String text() {
    return decidedSince + " " + termSince;
  }
}
