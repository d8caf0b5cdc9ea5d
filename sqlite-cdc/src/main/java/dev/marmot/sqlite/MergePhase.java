package dev.marmot.sqlite;

/**
 * What the order log has said about the mirror's role. The file and its mirror both store it.
 * Immutable.
 *
 * <p>When a primary's term begins, the mirror goes on deciding, because writes from before the term
 * may still be in flight. The primary's first change set that is neither contended nor patched ends
 * that.
 *
 * @param decidedSince the mirror has the history from this position on; -1 before its first change
 *     set
 * @param termSince position of a primary's term whose earlier writes may still be on their way, so
 *     that tables go on merging; -1 for none
 * @param awaitsSeed other nodes' files may have applied later entries by other rules, so this one
 *     neither applies nor captures rows before it has a seed, its own or by a snapshot
 */
public record MergePhase(long decidedSince, long termSince, boolean awaitsSeed) {
  /** The key in {@code __marmot_meta}. Snapshots keep it. */
  public static final String KEY = "merge_phase";

  public static final MergePhase NONE = new MergePhase(-1, -1);

  private static final String AWAITS_SEED = " awaits-seed";

  /** Of a file that awaits no seed. */
  public MergePhase(long decidedSince, long termSince) {
    this(decidedSince, termSince, false);
  }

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
    return awaitsSeed || decidedSince <= after;
  }

  /** Reads a {@link #text}. */
  public static MergePhase parse(String text) {
    String[] words = text.split(" ", -1);
    return new MergePhase(
        Long.parseLong(words[0]), Long.parseLong(words[1]), text.endsWith(AWAITS_SEED));
  }

  public String text() {
    return decidedSince + " " + termSince + (awaitsSeed ? AWAITS_SEED : "");
  }
}
