package dev.marmot.sqlite.capture.watch;

import java.time.Duration;
import java.util.Optional;

/**
 * What a database file says of itself, without its write-ahead log. Only checkpoints write to it
 * while it is open, and they bring what is committed: so it never goes back, and never says what
 * was not committed. Whoever copies other bytes over the file breaks that. Immutable.
 *
 * @param schema version of the schema
 * @param marks what Marmot's tables say; empty when they are missing or were emptied
 */
record Content(long schema, Optional<Marks> marks) {
  /** A checkpoint seldom pauses so long between two pages. */
  static final Duration BETWEEN_PAGES = Duration.ofMillis(50);

  /**
   * @param file identity of the file
   * @param position at which it stands
   * @param start number of the last start; empty when there was none
   */
  record Marks(long file, long position, String start) {}

  enum Judgement {
    /** What checkpoints may have made of the earlier content. */
    FOLLOWS,
    /** Perhaps a checkpoint is under way, or broke off since the disk is full: look again. */
    UNCLEAR,
    FOREIGN
  }

  /**
   * Whether this is what checkpoints made of an earlier content.
   *
   * @param committed the same with all that is in the write-ahead log
   * @param quiet for how long nobody has written to the file
   */
  Judgement after(Content before, Content committed, Duration quiet) {
    if (schema < before.schema || schema > committed.schema) {
      return Judgement.FOREIGN;
    }
    if (marks.isPresent() ? follow(marks.get(), before, committed) : before.marks.isEmpty()) {
      return Judgement.FOLLOWS;
    }
    // With the same schema the marks are in the same page, so that a checkpoint cannot tear them.
    return marks.isPresent() && (schema == before.schema || quiet.compareTo(BETWEEN_PAGES) > 0)
        ? Judgement.FOREIGN
        : Judgement.UNCLEAR;
  }

  private static boolean follow(Marks now, Content before, Content committed) {
    String start = before.marks.map(Marks::start).orElse("");
    return committed
            .marks
            .filter(known -> known.file == now.file)
            .filter(known -> now.start.equals(start) || now.start.equals(known.start))
            .isPresent()
        && before.marks.map(Marks::position).orElse(Long.MIN_VALUE) <= now.position;
  }
}
