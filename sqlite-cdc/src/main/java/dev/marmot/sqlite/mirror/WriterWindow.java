package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.WriterEntry.Sort;
import dev.marmot.sqlite.apply.install.InstallTransaction.Since;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Who wrote which key last: tells whether a write had seen the row that it replaces. It shows the
 * recent writers, and the older ones as far as one origin needs them. That is decided by the order
 * log alone, so the window is the same on every node. Confined to the applier thread.
 *
 * @param seen that origin has seen all writes up to this position
 */
public record WriterWindow(WriterLog log, long seen) {
  /**
   * The window of a change set. Only that of a lagging origin reaches beyond the recent writers.
   */
  public WriterWindow seenBy(ChangeSet changes) {
    return seenBy(changes.origin(), Math.min(changes.seenBySchema(), changes.shownOfAll()));
  }

  /** The same for the unsent writes of an origin whose file stands at a position. */
  public WriterWindow seenBy(int origin, long position) {
    return new WriterWindow(log, Math.min(position, log.watermark(origin)));
  }

  /** Positions from this one on are shown. */
  public long start() {
    return seen < log.recentStart() ? Math.max(log.start(), seen + 1) : log.recentStart();
  }

  /** The record that wrote the key last, without its keys; null when it is unknown. */
  public @Nullable WriterEntry lastWriter(long keyHash) {
    return log.find(keyHash, start(), _ -> true);
  }

  /** The same without the patches of one file, which leave the writes before them in the row. */
  public @Nullable WriterEntry lastWriter(long keyHash, int origin, long file) {
    return log.find(keyHash, start(), it -> !it.sort().isPatch() || !it.isOf(origin, file));
  }

  /** Whether a patch of one file has set every column since any other write of the key. */
  boolean hasPatchedAll(long keyHash, int origin, long file) {
    WriterEntry other = lastWriter(keyHash, origin, file);
    long from = other == null ? start() : other.position() + 1;
    return log.find(keyHash, from, it -> it.sort() == Sort.PATCHED_ALL) != null;
  }

  /**
   * The last write that may have replaced the row, if it is another file's and comes after a
   * position, and this file has not {@linkplain #joined joined} that row since.
   */
  public @Nullable WriterEntry unseenReplacer(long keyHash, long base, int origin, long file) {
    WriterEntry last = log.find(keyHash, Math.max(start(), base + 1), it -> it.sort().mayReplace());
    if (last == null || last.isOf(origin, file)) {
      return null;
    }
    long joined = joinedHash(keyHash, origin, file);
    return log.find(joined, last.position() + 1, _ -> true) == null ? last : null;
  }

  /** The write that stands for: the origin's row under this key is the ordered one from now on. */
  public static RowImage joined(RowImage row, ChangeSet changes) {
    return row.under(row.key(), joinedHash(row.keyHash(), changes.origin(), changes.file()));
  }

  private static long joinedHash(long keyHash, int origin, long file) {
    return ~keyHash + 31 * file + origin;
  }

  /** The position of that write if it is an insert; otherwise -1. */
  public long insertedAt(long keyHash, long base, int origin, long file) {
    WriterEntry last = unseenReplacer(keyHash, base, origin, file);
    return last != null && last.sort() == Sort.INSERTED ? last.position() : -1;
  }

  /** The origin that wrote the row last; 0 if it is not known. */
  public int originOf(RowImage row) {
    WriterEntry writer = lastWriter(row.keyHash());
    return writer == null ? 0 : writer.origin();
  }

  /**
   * Whether another node has written a key last, and the origin of a change set had not seen it.
   */
  boolean hasUnseenWrite(ChangeSet changes, long keyHash) {
    WriterEntry last = lastWriter(keyHash, changes.origin(), changes.file());
    return last != null
        && last.file() != changes.file()
        && last.position() > changes.shownOrOthers(keyHash);
  }

  /** The position of that write; -1 if it is not known. */
  public long positionOf(RowImage row) {
    WriterEntry writer = lastWriter(row.keyHash());
    return writer == null ? -1 : writer.position();
  }

  /**
   * Whether what the order log has under the key was written by somebody else, and not seen by the
   * origin of the image when it captured.
   */
  public boolean isUnseen(ChangeSet changes, RowImage image, ProtocolRules rules) {
    if (image.over() && rules.keep(Rule.OVER)) {
      WriterEntry writer = lastWriter(image.keyHash(), changes.origin(), changes.file());
      return writer == null || !writer.isOf(changes.origin(), changes.file());
    }
    if (!hasUnseen(changes)) {
      return false;
    }
    WriterEntry writer = lastWriter(image.keyHash(), changes.origin(), changes.file());
    return writer == null
        ? changes.base() + 1 < start()
        : !writer.isOf(changes.origin(), changes.file()) && writer.position() > changes.base();
  }

  /** Whether {@link #isUnseen} can only mean that the window does not reach back to the base. */
  public boolean isForgotten(ChangeSet changes, RowImage image) {
    return !image.over() && lastWriter(image.keyHash(), changes.origin(), changes.file()) == null;
  }

  /**
   * Whether anybody else may have written any row that the origin had not applied when it captured.
   */
  public boolean hasUnseen(ChangeSet changes) {
    return hasUnseen(changes, changes.base());
  }

  private boolean hasUnseen(ChangeSet changes, long position) {
    return position + 1 < log.start()
        || log.lastOfOthers(changes.origin(), changes.file()) > position;
  }

  /** Whether its origin may have missed an ordered row. If not, all its rows stay as they are. */
  public boolean isContended(ChangeSet changes) {
    return hasUnseen(changes, changes.seenBySchema())
        || changes.shownOfAll() < changes.base()
        || changes.rows().stream().anyMatch(RowImage::over);
  }

  /** Whether all that is behind a position is sure to be remembered when so many keys are added. */
  public boolean keepsBehind(long position, int added) {
    return log.keepsBehind(position, added);
  }

  /** What was written to a key after a position; the window must reach back to it. */
  public Since writtenAfter(long keyHash, long position) {
    List<WriterEntry> newestFirst = new ArrayList<>();
    var unused = log.find(keyHash, start(), it -> newestFirst.add(it) && it.sort().mayReplace());
    Since since = Since.UNWRITTEN;
    boolean existed = false;
    for (WriterEntry write : newestFirst.reversed()) {
      Sort sort = write.sort();
      if (write.position() > position) {
        // A row that is sent whole may be new.
        if (sort.mayReplace() || (sort == Sort.UPDATED_WHOLE && !existed)) {
          return Since.UNKNOWN;
        }
        since = Since.UPDATED;
      }
      existed = sort.leavesRow();
    }
    return since;
  }

  /** The position from which on no row was written, as far as that is remembered. */
  public long afterLastRow() {
    return log.afterLastRow();
  }

  /**
   * What is remembered of the rows of a change set: an entry for each sort of write, and at least
   * one unless it only announces a watermark.
   */
  public static List<WriterEntry> entries(
      ChangeSet changes, List<RowImage> rows, long position, int slot) {
    Map<Sort, LongStream.Builder> hashes = new EnumMap<>(Sort.class);
    for (RowImage row : rows) {
      hashes.computeIfAbsent(Sort.of(row), sort -> LongStream.builder()).add(row.keyHash());
    }
    // A mere watermark must not make the other origins' change sets contended.
    boolean onlyAnnounces =
        changes.watermark().isPresent() && changes.rows().isEmpty() && changes.schema().isEmpty();
    if (hashes.isEmpty() && !onlyAnnounces) {
      hashes.put(Sort.OTHER, LongStream.builder());
    }
    List<WriterEntry> entries = new ArrayList<>(hashes.size());
    hashes.forEach(
        (sort, keys) ->
            entries.add(
                new WriterEntry(
                    position,
                    sort.in(slot),
                    changes.origin(),
                    changes.file(),
                    keys.build().toArray())));
    return entries;
  }
}
