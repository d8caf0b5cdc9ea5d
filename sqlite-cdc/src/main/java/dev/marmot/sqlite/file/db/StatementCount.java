package dev.marmot.sqlite.file.db;

/** How many statements each thread has run, so that tests can bound the cost of a commit. */
public final class StatementCount {
  private static final ThreadLocal<long[]> RUN = ThreadLocal.withInitial(() -> new long[1]);

  private StatementCount() {}

  static void add() {
    RUN.get()[0]++;
  }

  public static long ofThisThread() {
    return RUN.get()[0];
  }
}
