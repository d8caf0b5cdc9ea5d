package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.RowImage;
import java.util.function.UnaryOperator;

/**
 * A pending row whose key, or a key that it references, may have been renumbered. Immutable.
 *
 * @param from hash of its key before
 * @param to and afterwards
 * @param covered the change sets up to this change log row keep the old keys; {@link #EVICTED} if
 *     none does
 * @param change gives the new keys to a version of the row
 */
public record RenumberedRow(long from, long to, long covered, UnaryOperator<RowImage> change) {
  /** An eviction gives the new keys to the ordered rows, too. */
  public static final long EVICTED = -1;

  /** This step and the next one of the same row. */
  public RenumberedRow then(RenumberedRow next) {
    return new RenumberedRow(
        from,
        next.to,
        covered == EVICTED ? next.covered : covered,
        image -> next.change.apply(change.apply(image)));
  }
}
