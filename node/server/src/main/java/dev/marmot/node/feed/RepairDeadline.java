package dev.marmot.node.feed;

import dev.marmot.proto.v1.Fence;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits how long the feed waits for repairs. The order log ends the wait, so that it ends at the
 * same position on all nodes. Confined to the mirror's thread.
 */
final class RepairDeadline {
  private static final Logger log = LoggerFactory.getLogger(RepairDeadline.class);

  /** Long enough for the restart of the only node that can send a repair. */
  private static final int ROW_SECONDS = 30;

  /** Conflicts can overlap without end, and the snapshot store waits, too. */
  private static final int TRANSACTION_SECONDS = 120;

  private OptionalLong awaited = OptionalLong.empty();
  private int seconds;
  private long overdueNext;

  /**
   * Call once a second. Returns the fence to propose.
   *
   * @param since the first position that the feed holds back
   * @param position of the mirror
   */
  Optional<Fence> tick(OptionalLong since, long position) {
    seconds = since.isPresent() && since.equals(awaited) ? seconds + 1 : 0;
    awaited = since;
    if (seconds % ROW_SECONDS != 0) {
      return Optional.empty();
    }
    long overdue = seconds < TRANSACTION_SECONDS ? overdueNext : Long.MAX_VALUE;
    overdueNext = position;
    if (seconds == 0) {
      return Optional.empty();
    }
    log.atWarn()
        .addKeyValue("position", since.getAsLong())
        .addKeyValue("seconds", seconds)
        .log(
            "the feed waits for repairs, and may go on without them; run PRAGMA foreign_key_check");
    return Optional.of(
        Fence.newBuilder().setId(UUID.randomUUID().toString()).setReleaseFeed(overdue).build());
  }
}
