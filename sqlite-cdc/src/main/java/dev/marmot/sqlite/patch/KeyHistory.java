package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.bookkeeping.ChangeLog;
import dev.marmot.sqlite.codec.Slicer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The versions of one pending row that are not in the file any more: the one before its first
 * pending write, and those that were captured since. Null stands for a version that is not known.
 * Guarded by the lock of {@link BeforeImages}.
 */
final class KeyHistory {
  /** About what the objects of a key, of an image and of one value take on the heap. */
  private static final int KEY_BYTES = 200;

  private static final int IMAGE_BYTES = 120;
  private static final int VALUE_BYTES = 32;

  /**
   * @param maxSeq of the change set
   * @param upTo newest change log row whose write the image contains
   */
  private record Sent(long maxSeq, long upTo, @Nullable RowImage image) {}

  private TrackedTable table;
  private final List<Sent> sent = new ArrayList<>(1);
  private @Nullable RowImage before;
  private long bytes = KEY_BYTES;
  private long newest;
  private boolean deleted;

  // Change log rows; 0 for none.
  private long insert;
  private long reinsert;
  private long resend;

  KeyHistory(TrackedTable table, @Nullable RowImage before) {
    this.table = table;
    this.before = before;
    bytes += bytes(before);
  }

  static long bytes(@Nullable RowImage image) {
    return image == null
        ? 0
        : IMAGE_BYTES + Slicer.rawBytes(image) + (long) VALUE_BYTES * image.values().size();
  }

  TrackedTable table() {
    return table;
  }

  long bytes() {
    return bytes;
  }

  long newest() {
    return newest;
  }

  /** The next change log row of the key. */
  void logged(long seq, ChangeLog.Cause cause, ChangeLog.Effect effect) {
    if (effect == ChangeLog.Effect.LOST) {
      forgetWrites();
    } else if (cause.resent() || cause.withdrawn()) {
      resend = seq;
      forgetImages(); // other nodes may have another row
    } else {
      boolean delete = effect == ChangeLog.Effect.DELETED;
      insert = cause.inserted() ? seq : insert;
      reinsert = deleted && !delete ? seq : reinsert;
      deleted = delete;
    }
    newest = seq;
  }

  /** The table was altered: only what the change log says still holds. */
  void declaredAs(TrackedTable altered) {
    table = altered;
    forgetImages();
  }

  private void forgetImages() {
    before = null;
    sent.replaceAll(version -> new Sent(version.maxSeq(), version.upTo(), null));
    count();
  }

  /** A version was captured, or may have been. */
  void sent(long maxSeq, long upTo, @Nullable RowImage image) {
    sent.add(new Sent(maxSeq, upTo, image));
    bytes += image == null ? VALUE_BYTES : bytes(image);
  }

  /** What was captured after this change log row will never be ordered. */
  void dropAfter(long maxSeq) {
    sent.removeIf(version -> version.maxSeq() > maxSeq && version.image() != null);
    sent.replaceAll(version -> version.maxSeq() > maxSeq ? new Sent(maxSeq, 0, null) : version);
    count();
  }

  /** Keeps only the newest of the versions that are applied. */
  void compact(long applied) {
    int last = lastIndex(applied);
    if (last > 0) {
      sent.subList(0, last).clear();
      count();
    }
  }

  /** The row in the file is no longer based on any write so far. */
  void forget() {
    sent.clear();
    forgetWrites();
  }

  private void forgetWrites() {
    deleted = false;
    insert = 0;
    reinsert = 0;
    resend = 0;
    forgetImages();
  }

  private void count() {
    bytes = KEY_BYTES + bytes(before);
    sent.forEach(version -> bytes += Math.max(VALUE_BYTES, bytes(version.image())));
  }

  private int lastIndex(long maxSeq) {
    int at = sent.size() - 1;
    while (at >= 0 && sent.get(at).maxSeq() > maxSeq) {
      at--;
    }
    return at;
  }

  /**
   * The row after the change sets up to this change log row, where no other node has written it.
   */
  @Nullable RowImage at(long maxSeq) {
    int last = lastIndex(maxSeq);
    return last < 0 ? before : sent.get(last).image();
  }

  /** Applies the change sets in a range of the change log to a row. */
  @Nullable RowImage advance(RowImage row, long after, long upTo) {
    if (upTo > after
        && sent.stream().anyMatch(version -> version.upTo() == 0 && version.maxSeq() > after)) {
      return null; // it stands for any change sets up to there
    }
    RowImage result = row;
    for (Sent version :
        sent.subList(lastIndex(after) + 1, Math.max(lastIndex(after), lastIndex(upTo)) + 1)) {
      RowImage image = version.image();
      if (image != null && result != null && result.tombstone() && isUpdate(image)) {
        continue; // it is dropped, as its row is gone
      }
      if (image == null || !image.edit().isPatch()) {
        result = image;
      } else if (result != null) {
        result = RowPatches.apply(result, image);
      }
    }
    return result;
  }

  /**
   * Whether a row was inserted after a delete, and the change sets up to this change log row do not
   * say so.
   */
  boolean reinsertsAfter(long maxSeq) {
    return reinsert > covered(maxSeq);
  }

  /** The same for any INSERT or REPLACE. */
  boolean insertsAfter(long maxSeq) {
    return insert > covered(maxSeq);
  }

  /** The same for a request of Marmot's to send the row. */
  boolean resendsAfter(long maxSeq) {
    return resend > covered(maxSeq);
  }

  private long covered(long maxSeq) {
    int last = lastIndex(maxSeq);
    if (last < 0) {
      // An earlier process has sent what the log had up to there.
      return !sent.isEmpty() && sent.get(0).upTo() == 0 ? maxSeq : 0;
    }
    Sent version = sent.get(last);
    return version.upTo() > 0 ? version.upTo() : Math.min(maxSeq, version.maxSeq());
  }

  /**
   * Whether the change set that ends with this change log row is the newest known version up to it.
   */
  boolean hasSent(long maxSeq) {
    int last = lastIndex(maxSeq);
    return last >= 0 && sent.get(last).maxSeq() == maxSeq && sent.get(last).image() != null;
  }

  /**
   * Whether a version that replaces the whole row is known to be on its way after this change log
   * row.
   */
  boolean sendsWholeAfter(long applied) {
    return sent.stream().anyMatch(version -> isWholeAfter(version, applied));
  }

  /** The same for one that may create the row. */
  boolean sendsInsertAfter(long applied) {
    return sent.stream()
        .filter(version -> isWholeAfter(version, applied))
        .map(Sent::image)
        .anyMatch(
            image -> image != null && !image.tombstone() && image.edit().kind() != Edit.Kind.WHOLE);
  }

  /** The row in the file is no longer based on such a version alone. */
  void rebased(long applied) {
    sent.replaceAll(
        version ->
            isWholeAfter(version, applied)
                ? new Sent(version.maxSeq(), version.upTo(), null)
                : version);
    count();
  }

  private static boolean isUpdate(RowImage image) {
    return image.edit().isPatch() || image.edit().kind() == Edit.Kind.WHOLE;
  }

  private static boolean isWholeAfter(Sent version, long applied) {
    RowImage image = version.image();
    return version.maxSeq() > applied && image != null && !image.edit().isPatch();
  }
}
