package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.mirror.Applying;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Keeps a change set from overwriting what {@code sqlite3_blob_write} has put into a row since the
 * file was last compared with its mirror. The key becomes pending instead. Confined to one change
 * set.
 */
public final class BlobWrites {
  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final Applying applying;

  BlobWrites(ApplyTransaction tx, WriterWindow window, Applying applying) {
    this.tx = tx;
    this.window = window;
    this.applying = applying;
  }

  /** Whether two rows differ, and only in the bytes of values that have kept their sizes. */
  public static boolean explain(RowImage local, RowImage ordered) {
    List<Integer> columns = rewritten(local, ordered);
    return !columns.isEmpty() && columns.equals(RowPatches.differing(local, ordered));
  }

  private static List<Integer> rewritten(RowImage one, RowImage other) {
    return IntStream.range(
            0, one.values().size() == other.values().size() ? one.values().size() : 0)
        .filter(i -> isRewritten(one.values().get(i), other.values().get(i)))
        .boxed()
        .toList();
  }

  private static boolean isRewritten(SqliteValue one, SqliteValue other) {
    return blobLength(one) >= 0 && blobLength(one) == blobLength(other) && !one.equals(other);
  }

  /** Negative for any other value. */
  private static long blobLength(SqliteValue value) {
    if (value instanceof LargeValue large) {
      return large.text() ? -1 : large.length();
    }
    return value instanceof SqliteValue.Blob(byte[] bytes) ? bytes.length : -1;
  }

  /** Call for each row of the change set, before any is written. */
  void keep(RowImage sent) {
    if (!hasBlob(sent) || tx.merging().isCopy()) {
      return;
    }
    if (applying.own()) {
      keepAfterOwn(tx.row(sent));
    } else if (!sent.inserted() && tx.merging().usesMirror()) {
      keepBeforeForeign(tx.row(sent));
    }
  }

  private static boolean hasBlob(RowImage row) {
    for (SqliteValue value : row.values()) {
      if (blobLength(value) >= 0) {
        return true;
      }
    }
    return false;
  }

  /** An upload reserves its row, and fills it while that row is on its way. */
  private void keepAfterOwn(ReplicaRow row) {
    if (row.pending().orElse(Long.MAX_VALUE) > applying.changes().maxSeq()) {
      return;
    }
    RowImage local = row.stored().orElse(row.image());
    List<Integer> columns = rewritten(local, row.image());
    if (columns.isEmpty()) {
      return;
    }
    List<SqliteValue> merged =
        row.hidden().map(it -> tx.row(it).image().values()).orElse(List.of());
    if (columns.stream()
        .anyMatch(it -> it >= merged.size() || !merged.get(it).equals(local.values().get(it)))) {
      tx.merging().send(row);
    }
  }

  private void keepBeforeForeign(ReplicaRow row) {
    MergeTarget target = tx.merging();
    RowImage sent = row.image();
    RowImage expected = sent.edit().hasBeforeImage() ? RowPatches.before(sent) : sent;
    RowImage local = row.stored().orElse(expected);
    if (rewritten(local, expected).isEmpty()
        || row.pending().isPresent()
        || !target.isUntouched(row)) {
      return;
    }
    WriterEntry last = window.lastWriter(sent.keyHash());
    if (last == null || last.position() < applying.position()) {
      target
          .mirrored(row)
          .filter(ordered -> explain(local, ordered))
          .ifPresent(
              ordered -> {
                target.send(row);
                target.deferrals().shadow(tx.row(ordered), Optional.of(ordered));
              });
    }
  }
}
