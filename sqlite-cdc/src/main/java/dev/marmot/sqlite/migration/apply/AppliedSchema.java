package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.ddl.state.KnownFile;

/**
 * The outcome of a conversion, in its open transaction. Immutable.
 *
 * @param before what was known of the file
 * @param after what is known once the transaction commits
 */
public record AppliedSchema(KnownFile before, KnownFile after, RemovedRows rows) {
  /** Whether applications see a difference. */
  public boolean visible() {
    return !after.header().equals(before.header());
  }
}
