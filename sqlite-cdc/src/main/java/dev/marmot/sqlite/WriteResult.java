package dev.marmot.sqlite;

/** What became of a write. */
public sealed interface WriteResult {
  /** The row is stored. */
  enum Stored implements WriteResult {
    STORED
  }

  /** The row is not stored, the transaction goes on. */
  record Refused(String reason) implements WriteResult {}
}
