package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import java.util.Comparator;
import java.util.List;

/**
 * Decides about rows that cannot all stay under a new schema: two have the same value where it must
 * be UNIQUE now, or a value is of a type that the column does not take any more. Called by the
 * thread that converts, and only when there are such rows.
 */
public interface RowsWithoutRoom {
  /**
   * What a row has on its side against others.
   *
   * @param key values of the key columns in key order, or the rowid
   */
  Claim claim(MigratedTable table, List<SqliteValue> key);

  /**
   * The row is not in the table any more.
   *
   * @param table as it was before
   * @param row values of its columns
   * @param reason what SQLite said
   */
  void removed(MigratedTable table, List<SqliteValue> key, List<SqliteValue> row, String reason);

  /** What the author of the change knew of a row; an earlier constant has the greater claim. */
  enum Standing {
    SEEN,
    PENDING,
    UNSEEN
  }

  /**
   * Of rows that exclude each other, the one with the greater claim is copied. Immutable.
   *
   * @param position at which the row was written last, later first; 0 when that is not known
   */
  record Claim(Standing standing, long position, long keyHash) implements Comparable<Claim> {
    private static final Comparator<Claim> GREATEST_FIRST =
        Comparator.comparing(Claim::standing)
            .thenComparing(Claim::position, Comparator.reverseOrder())
            .thenComparing(Claim::keyHash, Long::compareUnsigned);

    /** The greatest claim comes first. */
    @Override
    public int compareTo(Claim other) {
      return GREATEST_FIRST.compare(this, other);
    }
  }
}
