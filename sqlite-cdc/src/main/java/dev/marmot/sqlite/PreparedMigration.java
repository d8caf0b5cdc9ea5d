package dev.marmot.sqlite;

/**
 * A schema change whose slow part is done. The applier owns its transaction: {@link #begin}, the
 * rows, {@link #finish}, commit. Confined to the applier's thread.
 */
public interface PreparedMigration extends AutoCloseable {
  /** Begins the apply transaction. The file has the new schema in it. Call once. */
  ApplyTransaction begin();

  /**
   * Call after the rows are written and before the commit. Decides about concurrent rows that the
   * new schema refuses, and checks the result.
   *
   * @throws ChecksumMismatchException if a table differs from the author's
   */
  void finish();

  /** Removes the replaced tables, or after a failure the prepared ones. */
  @Override
  void close();
}
