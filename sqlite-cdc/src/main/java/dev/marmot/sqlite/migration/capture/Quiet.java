package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.db.WaitingClients;
import dev.marmot.sqlite.file.ddl.state.Header;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Whether an application is through with changing its schema. Tools do it in several transactions,
 * and what stands between two of them is nobody's schema. Immutable.
 *
 * @param header what the file said when it was last looked at
 * @param extent what had changed by then
 * @param begun when the change was first seen
 * @param still since when the file says the same
 * @param shapes the {@link TableDefinitions#shape shapes} that were seen since it began
 * @param changes how often the header was seen to change
 */
record Quiet(
    Header header, Extent extent, Instant begun, Instant still, Set<Integer> shapes, int changes) {
  /** How long to wait during a rebuild. */
  static final Duration UNFINISHED = Duration.ofSeconds(2);

  /** The longest wait for an application that keeps creating and dropping the same objects. */
  static final Duration MOST = Duration.ofSeconds(10);

  /**
   * The longest wait for a series of migrations. Capturing takes the write lock, which fails the
   * tool's next transaction if that reads first. Other nodes end a stalled node's epoch after 120
   * s.
   */
  static final Duration MOST_FOR_SERIES = Duration.ofSeconds(100);

  /** The longest wait while clients wait, too. */
  static final Duration MOST_IF_AWAITED = Duration.ofSeconds(2);

  /** Then the schema must stand still for only a part of the gap, or the next change would come. */
  private static final int AWAITED_SHARE = 5;

  /** A series must stand still for a quarter of its length, up to this many times the gap. */
  private static final int MOST_GAPS = 10;

  /** Just enough for the next statement of a migration that begins by dropping a view. */
  static final Duration VIEWS = Duration.ofMillis(20);

  /** The longest wait while only views change. */
  static final Duration MOST_FOR_VIEWS = Duration.ofMillis(200);

  /** How the schema differs from the known one. */
  enum Extent {
    VIEWS_ONLY,
    TABLES,
    /** A primary has only added tables like those that it has, such as one for each batch. */
    SIMILAR_TABLES,
    UNFINISHED_REBUILD
  }

  /** The first look at a changed schema. */
  static Quiet begin(Header header, Extent extent, int shape, Instant now) {
    return new Quiet(header, extent, now, now, Set.of(shape), 1);
  }

  /** The schema has changed again. */
  Quiet saw(Header next, Extent nextExtent, int shape, Instant now) {
    Set<Integer> seen = new HashSet<>(shapes);
    seen.add(shape);
    return new Quiet(next, nextExtent, begun, now, Set.copyOf(seen), changes + 1);
  }

  /**
   * Whether to go on.
   *
   * @param gap the longest pause that is expected between two statements of a tool
   */
  boolean over(Instant now, Duration gap) {
    return over(now, gap, false);
  }

  /**
   * The same.
   *
   * @param awaited whether clients wait: the application serves, so it can cope with other writers
   */
  boolean over(Instant now, Duration gap, boolean awaited) {
    Duration wait =
        switch (extent) {
          case VIEWS_ONLY -> gap.compareTo(VIEWS) < 0 ? gap : VIEWS;
          case TABLES -> gap;
          case SIMILAR_TABLES, UNFINISHED_REBUILD ->
              gap.compareTo(UNFINISHED) < 0 ? UNFINISHED : gap;
        };
    Duration most = extent == Extent.VIEWS_ONLY ? MOST_FOR_VIEWS : MOST;
    if (awaited && (extent == Extent.TABLES || extent == Extent.SIMILAR_TABLES)) {
      wait = gap.dividedBy(AWAITED_SHARE);
      most = MOST_IF_AWAITED;
    } else if (!awaited && extent != Extent.VIEWS_ONLY && isSeries()) {
      Duration quarter = Duration.between(begun, still).dividedBy(4);
      Duration longer = Collections.min(List.of(quarter, gap.multipliedBy(MOST_GAPS)));
      wait = Collections.max(List.of(wait, longer));
      most = MOST_FOR_SERIES;
    }
    return !now.isBefore(still.plus(wait)) || !now.isBefore(begun.plus(most));
  }

  /** For how long clients wait before the change counts as awaited. */
  Duration clientsPatience() {
    return extent == Extent.SIMILAR_TABLES ? VIEWS : WaitingClients.PATIENCE;
  }

  /** Migrations lead to ever new schemas; scratch tables come and go. */
  private boolean isSeries() {
    return 2 * shapes.size() > changes;
  }
}
