package dev.marmot.sqlite;

import java.util.List;

/**
 * The keys that one accepted record wrote.
 *
 * @param slot place of the record among the records at its position, from 0
 * @param keyHashes {@link RowImage#keyHash} of each row; handed over, not copied, never changed
 */
public record WriterEntry(long position, int slot, int origin, long file, long[] keyHashes) {
  /** The {@link #watermark} of an origin that needs no writers. */
  public static final long NO_WATERMARK = Long.MAX_VALUE;

  private static final int SORT_SHIFT = 28;
  private static final long[] NO_KEYS = {};

  /** What a record did to keys. It has one entry for each sort. */
  public enum Sort {
    /** Rows that do not say what was done to them; each may be a new one. */
    OTHER,
    PATCHED,
    INSERTED,
    DELETED,
    UPDATED_WHOLE,
    /** Patches that set every column, and so leave no earlier write in the row. */
    PATCHED_ALL,
    /** Patches that change nothing. */
    UNCHANGED,
    /** No write, but the watermark of an origin, which stands in place of the file. */
    WATERMARK;

    private static final List<Sort> ALL = List.of(values());

    public static Sort of(RowImage row) {
      return switch (row.edit().kind()) {
        case NONE -> OTHER;
        case WHOLE -> UPDATED_WHOLE;
        case INSERT -> INSERTED;
        case DELETE -> DELETED;
        default -> ofPatch(row);
      };
    }

    private static Sort ofPatch(RowImage row) {
      List<Edit.Former> former = row.edit().former();
      if (former.isEmpty()) {
        return UNCHANGED;
      }
      return former.size() == row.shape().columns().size()
              && former.stream().noneMatch(Edit.Former::counter)
          ? PATCHED_ALL
          : PATCHED;
    }

    /** Whether the keys got patches that have changed their rows. */
    public boolean isPatch() {
      return this == PATCHED || this == PATCHED_ALL;
    }

    /** Whether such a write is not known to be an update. */
    public boolean mayReplace() {
      return this == OTHER || this == INSERTED || this == DELETED;
    }

    /** Whether such a write shows that its key has a row. */
    public boolean leavesRow() {
      return isPatch() || this == INSERTED || this == UPDATED_WHOLE;
    }

    /** The sort is stored in the high bits of the slot. */
    public int in(int slot) {
      return slot | (ALL.indexOf(this) << SORT_SHIFT);
    }
  }

  public Sort sort() {
    return Sort.ALL.get(slot >>> SORT_SHIFT);
  }

  public static WriterEntry withoutKeys(long position, Sort sort, int origin, long file) {
    return new WriterEntry(position, sort.in(0), origin, file, NO_KEYS);
  }

  public static WriterEntry watermark(long position, int origin, long watermark) {
    return withoutKeys(position, Sort.WATERMARK, origin, watermark);
  }

  /** Only if it {@link #isWatermark}. */
  public long watermark() {
    return file;
  }

  public boolean isWatermark() {
    return sort() == Sort.WATERMARK;
  }

  public boolean isOf(int node, long identity) {
    return origin == node && file == identity;
  }
}
