package dev.marmot.sqlite.patch;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.bookkeeping.ChangeLog;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.hooks.IncrementSql;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The versions of one pending row that are not in the file any more: the one before its first
 * pending write, and those that were captured since. Null stands for a version that is not known.
 * Guarded by the lock of {@link BeforeImages}.
 */
final class KeyHistory {
  /** About what the objects of a key, of a version and of an array take on the heap. */
  private static final int KEY_BYTES = 160;

  private static final int VERSION_BYTES = 56;
  private static final int ARRAY_BYTES = 20;

  /**
   * @param maxSeq of the change set
   * @param upTo newest change log row whose write the image contains
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Sent(long maxSeq, long upTo, byte @Nullable [] image) {
    Sent unknown() {
      return new Sent(maxSeq, upTo, null);
    }
  }

  // Its neighbours in the HistoryQueue.
  @Nullable KeyHistory earlier;
  @Nullable KeyHistory later;

  /** As the last caller sees it, whose schema change may yet be rolled back. */
  private TrackedTable table;

  /** As the images have it. */
  private TrackedTable packedAs;

  private long keyHash;
  private byte @Nullable [] before;

  /** The before-image has an earlier process's writes up to this change log row; 0 for none. */
  private long inherited;

  private long bytes = KEY_BYTES;
  private long oldest;
  private long newest;
  private boolean deleted;

  /** The newest change set whose version was forgotten; it may still be on its way. */
  private long forgottenUpTo;

  // The captured versions. A bulk write has one for each key, and that one needs no objects.
  private List<Sent> several = List.of();
  private boolean hasOne;
  private long oneMaxSeq;
  private long oneUpTo;
  private byte @Nullable [] oneImage;

  // Change log rows; 0 for none.
  private long insert;
  private long reinsert;
  private long resend;
  private long write;
  private long update;

  /** Only of a row whose before-image was not known from the start. */
  private @Nullable Increments increments;

  KeyHistory(TrackedTable table, long keyHash, @Nullable RowImage before) {
    this.table = table;
    this.packedAs = table;
    this.keyHash = keyHash;
    this.before = pack(before);
    bytes += bytes(this.before);
  }

  private List<Sent> versions() {
    return hasOne ? List.of(new Sent(oneMaxSeq, oneUpTo, oneImage)) : several;
  }

  private void keep(List<Sent> versions) {
    hasOne = versions.size() == 1;
    several = hasOne ? List.of() : versions;
    oneImage = null;
    if (hasOne) {
      Sent one = versions.get(0);
      oneMaxSeq = one.maxSeq();
      oneUpTo = one.upTo();
      oneImage = one.image();
    }
  }

  private static byte @Nullable [] pack(@Nullable RowImage image) {
    return image == null ? null : PackedRows.pack(image);
  }

  @SuppressWarnings("ReferenceEquality")
  private @Nullable RowImage unpack(byte @Nullable [] image) {
    if (image == null) {
      return null;
    }
    return table == packedAs ? asPacked(image) : table.fitted(asPacked(image));
  }

  private RowImage asPacked(byte[] image) {
    RowImage row = PackedRows.unpack(image, packedAs.shape(), keyHash);
    return PackedRows.hasOnlyChanges(image)
        ? PackedRows.complete(row, asPacked(Objects.requireNonNull(before)))
        : row;
  }

  private static long bytes(byte @Nullable [] image) {
    return image == null ? 0 : ARRAY_BYTES + image.length;
  }

  long keyHash() {
    return keyHash;
  }

  TrackedTable table() {
    return table;
  }

  long bytes() {
    return bytes + (increments == null ? 0 : increments.bytes());
  }

  long oldest() {
    return oldest;
  }

  long newest() {
    return newest;
  }

  /** Whether the newest write, apart from resends, is a delete. */
  boolean isDeleted() {
    return deleted;
  }

  /** The change log row of the newest write, if that is an application's UPDATE; otherwise 0. */
  long updatedAt() {
    return update;
  }

  /** The next change log row of the key. */
  void logged(long seq, ChangeLog.Cause cause, ChangeLog.Effect effect) {
    if (effect == ChangeLog.Effect.LOST) {
      forgetWrites();
      write = seq;
    } else if (cause.resent() || cause.withdrawn()) {
      resend = seq;
      write = seq;
      forgetImages(); // other nodes may have another row
    } else {
      boolean delete = effect == ChangeLog.Effect.DELETED || effect == ChangeLog.Effect.REMOVED;
      boolean repair = effect == ChangeLog.Effect.REPAIRED || effect == ChangeLog.Effect.REMOVED;
      write = repair ? write : seq;
      insert = cause.inserted() ? seq : insert;
      reinsert = deleted && !delete ? seq : reinsert;
      deleted = delete;
    }
    if (effect != ChangeLog.Effect.UNKNOWN) {
      update = effect == ChangeLog.Effect.WRITTEN && cause.isUpdate() ? seq : 0;
    }
    oldest = oldest == 0 ? seq : oldest;
    newest = seq;
  }

  /** Whether the triggers that have logged its first write are still those of its table. */
  boolean keptItsTriggers() {
    return table.schema().id() == packedAs.schema().id();
  }

  /** Whether it has writes, and no version from before any of them. */
  boolean lacksBeforeImage() {
    return before == null && inherited == 0 && newest > 0;
  }

  /** The row as the writes so far have left it. Later ones are patches once these are ordered. */
  void inherit(@Nullable RowImage row) {
    repack(UnaryOperator.identity());
    before = pack(row);
    inherited = newest;
    count();
  }

  /** Keeps the increments of the writes after this change log row from now on. */
  void keepIncrementsAfter(long seq) {
    increments = new Increments(seq);
  }

  /**
   * Call after {@link #logged}.
   *
   * @param added null if it is not known what the write has added to the counters
   */
  void added(Increments.@Nullable Update added) {
    if (increments != null && added != null && update == newest) {
      increments.add(added);
    } else if (increments != null) {
      increments.forgetUpTo(newest);
    }
  }

  /**
   * The row in the file without the increments that the change sets up to this change log row lack;
   * null if they are not known.
   *
   * @param doubtfulUpTo an earlier process may have sent any writes up to this change log row
   */
  @Nullable RowImage withoutIncrements(
      RowImage row, long maxSeq, long doubtfulUpTo, MergePolicy policy, StoreOptions options) {
    if (increments == null || row.tombstone() || !row.shape().equals(table.shape())) {
      return null;
    }
    List<Sent> sent = versions();
    int last = lastIndex(sent, maxSeq);
    return increments.subtract(
        row,
        covered(maxSeq),
        last >= 0 && sent.get(last).upTo() > 0 ? 0 : doubtfulUpTo,
        IncrementSql.signature(table.counters(policy, options)),
        table.groups(policy, options));
  }

  /** Images are returned in these columns from now on. */
  void declaredAs(TrackedTable declared) {
    table = declared;
  }

  /**
   * Gives the new keys to the versions, as all nodes do when these are ordered.
   *
   * @return false if a version that was ordered before has an old key; nothing is changed then
   */
  boolean follow(RenumberedRow row) {
    if (!canFollow(row)) {
      return false;
    }
    repack(row.change());
    keyHash = row.to();
    return true;
  }

  boolean canFollow(RenumberedRow row) {
    return (row.covered() == RenumberedRow.EVICTED || !isChanged(unpack(before), row))
        && versions().stream()
            .noneMatch(it -> it.maxSeq() <= row.covered() && isChanged(unpack(it.image()), row));
  }

  private void repack(UnaryOperator<RowImage> change) {
    replace(it -> new Sent(it.maxSeq(), it.upTo(), changed(it.image(), change)));
    before = changed(before, change);
    packedAs = table;
    count();
  }

  private static boolean isChanged(@Nullable RowImage image, RenumberedRow row) {
    return image != null && !image.tombstone() && !row.change().apply(image).equals(image);
  }

  private byte @Nullable [] changed(byte @Nullable [] packed, UnaryOperator<RowImage> change) {
    RowImage image = unpack(packed);
    return image == null ? null : pack(change.apply(image));
  }

  private void forgetImages() {
    before = null;
    replace(Sent::unknown);
  }

  private void replace(UnaryOperator<Sent> change) {
    keep(versions().stream().map(change).toList());
    count();
  }

  /**
   * A version was captured, or may have been.
   *
   * @param follows whether a patch was found by comparing with the newest version here
   */
  @SuppressWarnings("ReferenceEquality")
  void sent(long maxSeq, long upTo, @Nullable RowImage image, boolean follows) {
    if (table != packedAs) {
      repack(UnaryOperator.identity());
    }
    List<Sent> sent = versions();
    Sent version =
        new Sent(
            maxSeq,
            upTo,
            image != null && follows && sent.isEmpty() && isPatchOfBefore(image)
                ? PackedRows.packChanges(image)
                : pack(image));
    if (sent.isEmpty()) {
      keep(List.of(version));
    } else {
      keep(Stream.concat(sent.stream(), Stream.of(version)).toList());
    }
    bytes += VERSION_BYTES + bytes(version.image());
  }

  private boolean isPatchOfBefore(RowImage image) {
    return before != null && isUpdate(image) && image.edit().hasBeforeImage() && !image.tombstone();
  }

  /** What was captured after this change log row will never be ordered. */
  void dropAfter(long maxSeq) {
    keep(versions().stream().filter(it -> it.maxSeq() <= maxSeq || it.image() == null).toList());
    replace(version -> version.maxSeq() > maxSeq ? new Sent(maxSeq, 0, null) : version);
  }

  /** Keeps only the newest of the versions that are applied. */
  void compact(long applied) {
    if (increments != null) {
      increments.forgetUpTo(covered(applied));
    }
    int last = lastIndex(several, applied);
    if (last > 0) {
      keep(List.copyOf(several.subList(last, several.size())));
      count();
    }
  }

  /** The row in the file is no longer based on any write so far. */
  void forget() {
    versions().forEach(version -> forgottenUpTo = Math.max(forgottenUpTo, version.maxSeq()));
    keep(List.of());
    increments = null;
    forgetWrites();
  }

  private void forgetWrites() {
    update = 0;
    deleted = false;
    insert = 0;
    reinsert = 0;
    resend = 0;
    write = newest;
    forgetImages();
  }

  private void count() {
    bytes = KEY_BYTES + bytes(before);
    versions().forEach(version -> bytes += VERSION_BYTES + bytes(version.image()));
  }

  private static int lastIndex(List<Sent> sent, long maxSeq) {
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
    List<Sent> sent = versions();
    int last = lastIndex(sent, maxSeq);
    if (last >= 0 && (inherited == 0 || sent.get(last).upTo() > 0)) {
      return unpack(sent.get(last).image());
    }
    return maxSeq < inherited ? null : unpack(before);
  }

  boolean hasForgottenAfter(long maxSeq) {
    return forgottenUpTo > maxSeq;
  }

  int versionsAfter(long maxSeq) {
    List<Sent> sent = versions();
    return sent.size() - 1 - lastIndex(sent, maxSeq);
  }

  /** Applies the change sets in a range of the change log to a row. */
  @Nullable RowImage advance(RowImage row, long after, long upTo) {
    List<Sent> sent = versions();
    if (upTo > after
        && sent.stream().anyMatch(version -> version.upTo() == 0 && version.maxSeq() > after)) {
      // It stands for any change sets up to there.
      return after < inherited && sent.stream().allMatch(it -> it.upTo() == 0 || it.maxSeq() > upTo)
          ? at(upTo)
          : null;
    }
    RowImage result = row;
    int first = lastIndex(sent, after) + 1;
    for (Sent version : sent.subList(first, Math.max(first, lastIndex(sent, upTo) + 1))) {
      RowImage image = unpack(version.image());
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

  /** Whether the row is known to have been there, and not deleted, up to this change log row. */
  boolean existedAt(long seq) {
    RowImage row = at(seq);
    return row != null && !row.tombstone() && !reinsertsAfter(seq);
  }

  /** Whether an INSERT or REPLACE follows this change log row. */
  boolean insertedAfter(long seq) {
    return insert > seq;
  }

  /** Like {@link #insertsAfter}, for a request of Marmot's to send the row. */
  boolean resendsAfter(long maxSeq) {
    return resend > covered(maxSeq);
  }

  /** Whether all writes that those change sets do not have are repairs. */
  boolean onlyRepairsAfter(long maxSeq) {
    return newest > write && write <= covered(maxSeq);
  }

  private long covered(long maxSeq) {
    List<Sent> sent = versions();
    int last = lastIndex(sent, maxSeq);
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
    List<Sent> sent = versions();
    int last = lastIndex(sent, maxSeq);
    return last >= 0 && sent.get(last).maxSeq() == maxSeq && sent.get(last).image() != null;
  }

  /**
   * Whether a version that replaces the whole row is known to be on its way after this change log
   * row.
   */
  boolean sendsWholeAfter(long applied) {
    return versions().stream().anyMatch(version -> isWholeAfter(version, applied));
  }

  /** The same for one that may create the row. */
  boolean sendsInsertAfter(long applied) {
    return versions().stream()
        .filter(version -> isWholeAfter(version, applied))
        .map(version -> unpack(version.image()))
        .anyMatch(
            image -> image != null && !image.tombstone() && image.edit().kind() != Edit.Kind.WHOLE);
  }

  /** The row in the file is no longer based on such a version alone. */
  void rebased(long applied) {
    before = inherited > 0 ? null : before;
    replace(version -> isWholeAfter(version, applied) ? version.unknown() : version);
  }

  private static boolean isUpdate(RowImage image) {
    Edit.Kind kind = image.edit().kind();
    return kind == Edit.Kind.WHOLE || (image.edit().isPatch() && kind != Edit.Kind.UPSERT);
  }

  private static boolean isWholeAfter(Sent version, long applied) {
    byte[] image = version.image();
    return version.maxSeq() > applied && image != null && !PackedRows.isPatch(image);
  }
}
