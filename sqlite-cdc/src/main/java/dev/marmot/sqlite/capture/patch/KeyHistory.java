package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.triggers.IncrementSql;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the change log says of one pending key, and its versions in flight. Null stands for a
 * version that is not known. Guarded by the lock of {@link BeforeImages}.
 */
final class KeyHistory {
  /** About what the objects of a key, of a version and of an array take on the heap. */
  private static final int KEY_BYTES = 208;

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

  /** As the last caller sees it, whose schema change may yet be rolled back. */
  private TrackedTable table;

  /** As the images have it. */
  private TrackedTable packedAs;

  private long keyHash;
  private byte[] key;

  /** Whether no row can have been there before the first write. */
  private boolean created;

  private long bytes;
  private long oldest;
  private long newest;
  private boolean deleted;

  /** The time of the newest write that has one; 0 for none. */
  private long writtenMillis;

  /** The newest change set whose version was forgotten; it may still be on its way. */
  private long forgottenUpTo;

  private List<Sent> sent = List.of();

  // Change log rows; 0 for none.
  private long insert;
  private long reinsert;
  private long resend;

  /** Whether its newest write is lost, and the last insert that has come right after such a one. */
  private boolean lost;

  private long afresh;

  private long update;

  /** The newest UPDATE by which a row has left the key. */
  private long moved;

  /** Since this one, the local row is not based on the ordered row. */
  private long detached;

  /** For the case that the mirror lacks the row. */
  private @Nullable Increments increments;

  KeyHistory(TrackedTable table, RowImage key, boolean created) {
    this.table = table;
    this.packedAs = table;
    this.keyHash = key.keyHash();
    this.key = PackedRows.pack(key);
    this.created = created;
  }

  private static byte @Nullable [] pack(@Nullable RowImage image) {
    return image == null ? null : PackedRows.pack(image);
  }

  @SuppressWarnings("ReferenceEquality")
  private @Nullable RowImage unpack(byte @Nullable [] image) {
    if (image == null) {
      return null;
    }
    RowImage row = PackedRows.unpack(image, packedAs.shape(), keyHash);
    return table == packedAs ? row : table.fitted(row);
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

  TrackedTable packedAs() {
    return packedAs;
  }

  /** A tombstone. */
  RowImage key() {
    return PackedRows.unpack(key, table.shape(), keyHash);
  }

  /** As of the last {@link #countBytes}. */
  long bytes() {
    return bytes;
  }

  /** The same for an average version. */
  long versionBytes() {
    return bytes / Math.max(1, sent.size());
  }

  long countBytes() {
    bytes = KEY_BYTES + bytes(key) + (increments == null ? 0 : increments.bytes());
    for (Sent version : sent) {
      bytes += VERSION_BYTES + bytes(version.image());
    }
    return bytes;
  }

  long oldest() {
    return oldest;
  }

  long newest() {
    return newest;
  }

  long writtenMillis() {
    return writtenMillis;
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
  void logged(long seq, ChangeLog.Cause cause, ChangeLog.Effect effect, long millis) {
    writtenMillis = millis == 0 ? writtenMillis : millis;
    oldest = oldest == 0 ? seq : oldest;
    newest = seq;
    if (effect == ChangeLog.Effect.LOST) {
      forgetWrites();
    } else if (cause.resent()) {
      resend = seq;
      forgetImages(); // other nodes may have another row
    } else {
      boolean delete = effect == ChangeLog.Effect.DELETED;
      insert = cause.inserted() ? seq : insert;
      reinsert = deleted && !delete ? seq : reinsert;
      deleted = delete;
      afresh = lost && cause.inserted() ? seq : afresh;
      lost = false;
    }
    if (effect != ChangeLog.Effect.UNKNOWN) {
      moved = effect == ChangeLog.Effect.MOVED ? seq : moved;
      update = moved == seq || (effect == ChangeLog.Effect.WRITTEN && cause.isUpdate()) ? seq : 0;
    }
  }

  /** Whether the triggers that have logged its first write are still those of its table. */
  boolean keptItsTriggers() {
    return table.schema().id() == packedAs.schema().id();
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

    int last = lastIndex(sent, maxSeq);
    return increments.subtract(
        row,
        covered(maxSeq),
        last >= 0 && sent.get(last).upTo() > 0 ? 0 : doubtfulUpTo,
        IncrementSql.signature(table.counters(policy, options)),
        table.groups(policy, options));
  }

  /** The row with the counters that its unsent insert had; null if that is not known. */
  @Nullable RowImage asInserted(
      RowImage row, long maxSeq, long doubtfulUpTo, MergePolicy policy, StoreOptions options) {
    return increments == null
            || newest == insert
            || !insertsAfter(maxSeq)
            || !row.shape().equals(table.shape())
        ? null
        : increments.subtract(
            row,
            insert,
            doubtfulUpTo,
            IncrementSql.signature(table.counters(policy, options)),
            table.groups(policy, options));
  }

  /** Images are returned in these columns from now on. */
  void declaredAs(TrackedTable declared) {
    table = declared;
  }

  /** Gives the new keys to the versions, as all nodes do when these are ordered. */
  void follow(RenumberedRow row) {
    replace(
        it -> it.maxSeq() <= row.covered() && row.changes(unpack(it.image())) ? it.unknown() : it);
    repack(row.change());
    key = PackedRows.pack(row.change().apply(key()));
    keyHash = row.to();
  }

  private void repack(UnaryOperator<RowImage> change) {
    replace(it -> new Sent(it.maxSeq(), it.upTo(), changed(it.image(), change)));

    packedAs = table;
  }

  private byte @Nullable [] changed(byte @Nullable [] packed, UnaryOperator<RowImage> change) {
    RowImage image = unpack(packed);
    return image == null ? null : pack(change.apply(image));
  }

  private void forgetImages() {
    detached = newest;
    created = false;
    replace(Sent::unknown);
  }

  private void replace(UnaryOperator<Sent> change) {
    sent = sent.stream().map(change).toList();
  }

  /** A version was captured, or may have been. */
  @SuppressWarnings("ReferenceEquality")
  void sent(long maxSeq, long upTo, @Nullable RowImage image) {
    if (table != packedAs) {
      repack(UnaryOperator.identity());
    }
    Sent version = new Sent(maxSeq, upTo, pack(image));
    sent =
        sent.isEmpty()
            ? List.of(version)
            : Stream.concat(sent.stream(), Stream.of(version)).toList();
  }

  /** The next version that an earlier process has sent; the caller supplies all of them. */
  void inherited(long maxSeq, @Nullable RowImage image) {
    sent = sent.stream().filter(it -> it.upTo() > 0).toList();
    sent(maxSeq, maxSeq, image);
  }

  /** What was captured after this change log row will never be ordered. */
  void dropAfter(long maxSeq) {
    sent = sent.stream().filter(it -> it.maxSeq() <= maxSeq || it.image() == null).toList();
    replace(version -> version.maxSeq() > maxSeq ? new Sent(maxSeq, 0, null) : version);
  }

  /** Keeps only the newest of the versions that are applied. */
  void compact(long applied) {
    if (increments != null) {
      increments.forgetUpTo(covered(applied));
    }
    int last = lastIndex(sent, applied);
    if (last > 0) {
      sent = List.copyOf(sent.subList(last, sent.size()));
    }
  }

  /** The row in the file is no longer based on any write so far. */
  void forget() {
    sent.forEach(version -> forgottenUpTo = Math.max(forgottenUpTo, version.maxSeq()));
    sent = List.of();
    increments = null;
    forgetWrites();
  }

  private void forgetWrites() {
    update = 0;
    deleted = false;
    insert = 0;
    reinsert = 0;
    resend = 0;
    lost = true;
    afresh = 0;
    forgetImages();
  }

  private static int lastIndex(List<Sent> sent, long maxSeq) {
    int at = sent.size() - 1;
    while (at >= 0 && sent.get(at).maxSeq() > maxSeq) {
      at--;
    }
    return at;
  }

  /** The newest version in the change sets up to this change log row; null if none is known. */
  @Nullable RowImage sentUpTo(long maxSeq) {
    int last = lastIndex(sent, maxSeq);
    if (last >= 0) {
      return unpack(sent.get(last).image());
    }
    return created ? key() : null;
  }

  /** Whether the change sets in a range of the change log may have a version that is not known. */
  boolean mayHaveSent(long after, long upTo) {
    if (upTo > after && oldest <= upTo) {
      for (Sent version : sent) {
        // One without a change log row stands for any change sets up to there.
        if (version.image() == null
            && version.maxSeq() > after
            && (version.upTo() == 0 || version.maxSeq() <= upTo)) {
          return true;
        }
      }
    }
    return false;
  }

  /** Whether the local row differs from the ordered one by more than its logged writes. */
  boolean isDetachedAfter(long maxSeq) {
    return detached > Math.max(maxSeq, covered(maxSeq));
  }

  boolean hasForgottenAfter(long maxSeq) {
    return forgottenUpTo > maxSeq;
  }

  int versionsAfter(long maxSeq) {

    return sent.size() - 1 - lastIndex(sent, maxSeq);
  }

  /** Applies the change sets in a range of the change log to a row. */
  @Nullable RowImage advance(RowImage row, long after, long upTo) {
    RowImage result = row;
    for (Sent version : sent) {
      if (version.upTo() == 0) {
        result = version.maxSeq() > after && upTo > after && oldest <= upTo ? null : result;
      } else if (version.maxSeq() > after && version.maxSeq() <= upTo) {
        result = advance(result, unpack(version.image()));
      }
    }
    return result;
  }

  /** The versions in the change sets after this change log row. */
  List<RememberedRows.Version> sentAfter(long applied) {
    return sent.stream()
        .filter(it -> it.maxSeq() > applied)
        .map(it -> new RememberedRows.Version(it.upTo(), unpack(it.image())))
        .toList();
  }

  /** Whether the row was deleted and inserted again after this change log row. */
  boolean reinsertedAfter(long seq) {
    return reinsert > seq;
  }

  /** Applies one version to a row. */
  static @Nullable RowImage advance(@Nullable RowImage row, @Nullable RowImage version) {
    if (version != null && row != null && row.tombstone() && isUpdate(version)) {
      return row; // it is dropped, as its row is gone
    }
    if (version == null || !version.edit().isPatch()) {
      return version;
    }
    return row == null ? null : RowPatches.apply(row, version);
  }

  /**
   * Whether a row was inserted after a delete, and the change sets up to this change log row do not
   * say so.
   */
  boolean reinsertsAfter(long maxSeq) {
    return reinsert > covered(maxSeq);
  }

  /** The same for an insert that follows only lost writes, and so replaces no row of theirs. */
  boolean insertsAfreshAfter(long maxSeq) {
    return afresh > covered(maxSeq);
  }

  /** The same for any INSERT or REPLACE. */
  boolean insertsAfter(long maxSeq) {
    return insert > covered(maxSeq);
  }

  /**
   * False if the newest write is known to have kept the key. Triggers that log no time, as those of
   * earlier formats, do not mark a key that is left either.
   */
  boolean mayBeLeft() {
    return moved == update || writtenMillis == 0;
  }

  /** Whether a row has left the key for another one after this change log row. */
  boolean wasLeftAfter(long seq) {
    return moved > seq;
  }

  /** The same after the change sets up to this change log row. */
  boolean isLeftAfter(long maxSeq) {
    return wasLeftAfter(covered(maxSeq));
  }

  /**
   * Whether a write is part of the local row, and the change sets up to a change log row lack it.
   */
  boolean isUnsent(long seq, long maxSeq) {
    return seq > Math.max(detached, covered(maxSeq));
  }

  /** Whether an INSERT or REPLACE follows this change log row. */
  boolean insertedAfter(long seq) {
    return insert > seq;
  }

  /** Like {@link #insertsAfter}, for a request of Marmot's to send the row. */
  boolean resendsAfter(long maxSeq) {
    return resend > covered(maxSeq);
  }

  private long covered(long maxSeq) {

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

    int last = lastIndex(sent, maxSeq);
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
        .map(version -> unpack(version.image()))
        .anyMatch(
            image -> image != null && !image.tombstone() && image.edit().kind() != Edit.Kind.WHOLE);
  }

  /** Whether the key was written again after a version on its way in which its row has left it. */
  boolean isTakenAgainAfter(long applied) {
    return sent.stream()
        .filter(version -> isWholeAfter(version, applied) && version.upTo() < newest)
        .map(version -> unpack(version.image()))
        .anyMatch(image -> image != null && image.tombstone());
  }

  /** The row in the file is no longer based on such a version alone. */
  void rebased(long applied) {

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

  /** For {@link #decode} in the same process. The increments are left out. */
  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(Math.toIntExact(bytes));
    put(out, key);
    out.put((byte) (created ? 1 : 0)).put((byte) (deleted ? 1 : 0));
    out.putLong(oldest).putLong(newest).putLong(forgottenUpTo).putLong(insert).putLong(reinsert);
    out.putLong(resend).putLong(update).putLong(moved).putLong(detached);
    out.putLong(writtenMillis).putLong(afresh).put((byte) (lost ? 1 : 0));
    sent.forEach(it -> put(out.putLong(it.maxSeq()).putLong(it.upTo()), it.image()));
    return Arrays.copyOf(out.array(), out.position());
  }

  static KeyHistory decode(TrackedTable packedAs, long keyHash, byte[] encoded) {
    ByteBuffer in = ByteBuffer.wrap(encoded);
    RowImage key = PackedRows.unpack(Objects.requireNonNull(get(in)), packedAs.shape(), keyHash);
    KeyHistory history = new KeyHistory(packedAs, key, in.get() != 0);
    history.deleted = in.get() != 0;
    history.oldest = in.getLong();
    history.newest = in.getLong();
    history.forgottenUpTo = in.getLong();
    history.insert = in.getLong();
    history.reinsert = in.getLong();
    history.resend = in.getLong();

    history.update = in.getLong();
    history.moved = in.getLong();
    history.detached = in.getLong();
    history.writtenMillis = in.getLong();
    history.afresh = in.getLong();
    history.lost = in.get() != 0;

    List<Sent> versions = new ArrayList<>();
    while (in.hasRemaining()) {
      versions.add(new Sent(in.getLong(), in.getLong(), get(in)));
    }
    history.sent = versions;
    return history;
  }

  private static void put(ByteBuffer out, byte @Nullable [] image) {
    if (image == null) {
      out.putInt(0);
    } else {
      out.putInt(image.length).put(image);
    }
  }

  private static byte @Nullable [] get(ByteBuffer in) {
    byte[] image = new byte[in.getInt()];
    in.get(image);
    return image.length == 0 ? null : image;
  }
}
