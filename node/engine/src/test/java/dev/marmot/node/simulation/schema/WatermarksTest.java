package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The writer window grows only while a node needs it, and is the same on all nodes. */
final class WatermarksTest {
  private static final int WINDOW = 5;
  private static final int MAX_WINDOW = 60;

  @TempDir Path place;
  private MergingCluster cluster;
  private int rows;

  @BeforeEach
  void open() throws SQLException {
    cluster =
        new MergingCluster(
            place,
            "CREATE TABLE t(id TEXT PRIMARY KEY NOT NULL, v)",
            new Random(1),
            node -> node.merging(true).withWindow(WINDOW, MAX_WINDOW));
  }

  @AfterEach
  void close() throws SQLException {
    cluster.close();
  }

  /** Node 1 writes so many rows, each in a change set, while these nodes take part. */
  private void write(int count, int... running) throws SQLException {
    for (int i = 0; i < count; i++) {
      Shop.execute(cluster.file(1), "INSERT INTO t VALUES('k%d', 0)".formatted(rows++));
      for (int id : running) {
        cluster.order(id);
        cluster.node(id).catchUp();
      }
    }
  }

  private long start(int id) {
    return cluster.node(id).applier().state().windowStart();
  }

  private long span() {
    return cluster.node(1).applier().state().position() - start(1);
  }

  @Test
  void idleNodes_letTheWindowMove_andThenSendNothing() throws SQLException {
    write(40, 1, 2, 3);
    cluster.rest();
    long position = cluster.node(1).applier().state().position();
    cluster.rest();

    assertThat(span()).isLessThan(4 * WINDOW);
    assertThat(cluster.node(1).store().writers().from(start(1)))
        .as("a watermark is no write")
        .allMatch(it -> it.isWatermark() || it.origin() == 1);
    assertThat(cluster.node(1).applier().state().position()).isEqualTo(position);
    assertThat(List.of(start(2), start(3))).containsOnly(start(1));
  }

  @Test
  void absentNode_holdsTheWindow_throughRestarts_untilItReturns() throws SQLException {
    write(20, 1, 2, 3);
    cluster.rest();
    long left = cluster.node(3).applier().state().position();
    cluster.node(3).kill();
    write(20, 1, 2);
    cluster.node(1).kill();
    cluster.node(1).start();
    write(20, 1, 2);

    assertThat(start(1)).isLessThanOrEqualTo(left + 1);

    cluster.rest();

    assertThat(span()).isLessThan(4 * WINDOW);
    assertThat(List.of(start(2), start(3))).containsOnly(start(1));
  }

  @Test
  void absentNode_holdsNothingBeyondTheLimit_andCountsAgainWhenItIsBack() throws SQLException {
    cluster.node(3).kill();
    write(MAX_WINDOW + 10, 1, 2);

    assertThat(span()).isLessThan(4 * WINDOW);

    cluster.rest();
    long back = cluster.node(3).applier().state().position();
    write(30, 1, 2);

    assertThat(start(1)).isLessThanOrEqualTo(back + 1);
  }

  @Test
  void absentStandby_holdsNothing() throws SQLException {
    cluster.makePrimary(1);
    cluster.rest();
    write(30, 1, 2);

    assertThat(span()).isLessThan(4 * WINDOW);
  }

  @Test
  void deferredRow_holdsTheWindow() throws SQLException {
    Shop.execute(cluster.file(1), "CREATE UNIQUE INDEX one ON t(v) WHERE v>0");
    cluster.rest();
    Shop.execute(cluster.file(1), "INSERT INTO t VALUES('first', 1)");
    cluster.order(1);
    Shop.execute(cluster.file(2), "INSERT INTO t VALUES('second', 1)");
    long before = cluster.node(2).applier().state().position();
    cluster.node(2).catchUp();
    write(3, 1);
    cluster.node(2).catchUp();

    assertThat(cluster.node(2).store().watermark())
        .isGreaterThanOrEqualTo(before)
        .isLessThan(cluster.node(2).applier().state().position() - 2);
  }
}
