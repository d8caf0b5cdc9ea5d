package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowImage;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A pending row whose key, or a key that it references, may have been renumbered. Immutable.
 *
 * @param from hash of its key before
 * @param to and afterwards
 * @param covered the change sets up to this change log row keep the old keys
 * @param change gives the new keys to a version of the row
 */
public record RenumberedRow(long from, long to, long covered, UnaryOperator<RowImage> change) {

  /** This step and the next one of the same row. */
  public RenumberedRow then(RenumberedRow next) {
    return new RenumberedRow(
        from, next.to, covered, image -> next.change.apply(change.apply(image)));
  }

  /** Whether a version has one of the old keys. */
  boolean changes(@Nullable RowImage version) {
    return version != null && !version.tombstone() && !change.apply(version).equals(version);
  }
}
