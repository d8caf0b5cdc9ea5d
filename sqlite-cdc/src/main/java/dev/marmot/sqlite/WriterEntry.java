package dev.marmot.sqlite;

import java.util.List;

/**
 * The keys that one accepted record wrote.
 *
 * @param slot place of the record among the records at its position, from 0
 * @param keyHashes {@link RowImage#keyHash} of each row; handed over, not copied, never changed
 */
public record WriterEntry(long position, int slot, int origin, long file, long[] keyHashes) {
  private static final int SORT_SHIFT = 28;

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
    UNCHANGED;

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
}
