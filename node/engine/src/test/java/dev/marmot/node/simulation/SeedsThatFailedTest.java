package dev.marmot.node.simulation;

import static org.junit.jupiter.api.Assertions.fail;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Schedules that once failed. A seed means the same schedule only as long as the simulation draws
 * the same numbers; what was learnt from each is in {@link ScenarioTest}, too.
 */
final class SeedsThatFailedTest {
  @ParameterizedTest
  @CsvSource({
    "3731, 600", // a server is set back, and then to a newer image that was taken before that
    "4129, 600", // a follower acknowledges what a former leader had sent
    "5771, 600", // a node dies for ever while it cannot send
    "5983, 600", // as 4129
    "37318, 600", // a server is set back to before the first epoch of its new raft directory
    "4013474, 600", // as 37318
    "4019476, 600", // a former leader hears of an entry that was replaced since
    "4025163, 600", // a copy skips a hole while the applier reads from it
    "5000413, 600", // a snapshot is asked for although another leader had what was missing
    "1797989441338584, 600", // who has just started says that it needs nothing of a node that goes
    "1797990682266167, 600", // who lags without knowing it says that a node may go
    "1797990682267822, 600", // an older file is sent from while nothing may be applied
    "1798015159686958, 600", // a fence names a row of the file that was lost before
    "1798228925985783, 600", // a copy skips a hole that another leader has filled meanwhile
    "1797987109889246, 600", // an epoch of a former self arrives after its successor's
  })
  void seed_failedOnce_noViolation(long seed, int length) {
    Schedule schedule = Schedule.of(seed, length);
    if (Trial.of(schedule).failure().isPresent()) {
      fail(Report.of(schedule));
    }
  }
}
