package dev.marmot.sqlite;

/** Transactions that other programs have open on the file. */
public enum OpenTransactions {
  NONE,
  SOME,
  /** This platform cannot tell quickly, or the application runs in this process. */
  UNKNOWN
}
