package dev.marmot.node.control.bench;

/** What a figure counts. */
public enum Unit {
  MILLISECONDS("ms", false),
  MICROSECONDS("us of CPU", false),
  ROWS_A_SECOND("rows/s", true),
  PERCENT_OF_A_CORE("% of a core", false),
  MEBIBYTES("MiB", false),
  MEBIBYTES_A_SECOND("MiB/s", true),
  TIMES("times", false),
  PERCENT("%", true),
  A_SECOND("/s", false),
  THREADS("threads", false);

  private final String text;
  private final boolean moreIsBetter;

  Unit(String text, boolean moreIsBetter) {
    this.text = text;
    this.moreIsBetter = moreIsBetter;
  }

  public boolean moreIsBetter() {
    return moreIsBetter;
  }

  @Override
  public String toString() {
    return text;
  }
}
