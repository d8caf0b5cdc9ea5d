package dev.marmot.sqlite.sample;

import java.util.SplittableRandom;

/** The rows that one writer puts into the tables of {@link LoadTable}. Confined to one thread. */
public final class LoadRows {
  /** More rows than any writer writes. */
  static final long OF_EACH_WRITER = 1L << 40;

  /** The tables are called so, with a number from 0 on. */
  public static final String NAME = "marmot_bench_";

  private static final int TEXT = 1 << 16;

  private final SplittableRandom random = new SplittableRandom();
  private final int tables;
  private final int bytes;
  private final String text;

  /**
   * @param bytes of text in each row
   */
  public LoadRows(int tables, int bytes) {
    this.tables = tables;
    this.bytes = bytes;
    this.text =
        random
            .ints(TEXT + bytes, 'a', 'z' + 1)
            .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
            .toString();
  }

  /** Takes the key, the number and the text. */
  public static String insert(int table) {
    return "INSERT INTO " + NAME + table + "(id, n, body) VALUES(?, ?, ?)";
  }

  public static long key(int writer, long number) {
    return writer * OF_EACH_WRITER + number;
  }

  /** The last row of a transaction goes into the first table, where readers look. */
  public int table(long number, long last) {
    return (int) ((last - number) % tables);
  }

  public String text() {
    int begin = random.nextInt(TEXT);
    return text.substring(begin, begin + bytes);
  }
}
