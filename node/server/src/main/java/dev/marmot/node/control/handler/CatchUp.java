package dev.marmot.node.control.handler;

import java.time.Duration;
import java.util.Locale;

/**
 * How far a node is with what it has to apply, as after an outage or during a transaction of very
 * many rows. Under a load with which it keeps up there is nothing to tell. Immutable.
 *
 * @param begin when it last had less than a second of work before it
 * @param now the newest look
 */
record CatchUp(Look begin, Look now) {
  private static final Duration NEAR = Duration.ofSeconds(1);
  private static final Duration WORTH_TELLING = Duration.ofSeconds(2);

  /**
   * Where a node stands.
   *
   * @param time since its start
   * @param position in the order log up to which it has applied
   * @param newest position that it knows
   * @param rows that it has applied since its start
   */
  record Look(Duration time, long position, long newest, long rows) {}

  /** From the first look on. */
  static CatchUp from(Look first) {
    return new CatchUp(first, first);
  }

  /** With a further look. */
  CatchUp next(Look look) {
    CatchUp longer = new CatchUp(begin, look);
    boolean near = longer.left() <= 0 || (longer.done() > 0 && longer.rest().compareTo(NEAR) < 0);
    return near ? from(look) : longer;
  }

  /** For a person; empty while the node is not behind. */
  String words() {
    if (spent().compareTo(WORTH_TELLING) < 0) {
      return "";
    }
    String sofar =
        String.format(
            Locale.ROOT,
            "%,d of %,d entries of the order log, %,d rows",
            done(),
            done() + left(),
            now.rows() - begin.rows());
    return done() == 0 ? sofar : sofar + "; about " + rest().toSeconds() + " s more";
  }

  private long done() {
    return now.position() - begin.position();
  }

  private long left() {
    return now.newest() - now.position();
  }

  private Duration spent() {
    return now.time().minus(begin.time());
  }

  /** If it goes on as it has. */
  private Duration rest() {
    return Duration.ofMillis((long) ((double) spent().toMillis() * left() / done()));
  }
}
