package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.HeldRow;
import dev.marmot.sqlite.KeptCounts;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Conflicts and held rows: kept, listed, counted, found again under another schema. */
final class KeptRowsTest extends WithReplicas {
  private static final String TABLE = "CREATE TABLE t(k TEXT COLLATE NOCASE PRIMARY KEY, v)";

  private static List<HeldRow> held(Replica replica) {
    List<HeldRow> all = new ArrayList<>();
    replica.store.kept().held(0, all::add);
    return all;
  }

  @Test
  void conflicts_areListedInOrder_fromAnId_untilEnough() throws SQLException {
    Replica a = open(1, TABLE);
    a.run("INSERT INTO t VALUES('a',1),('b',2),('c',3)");
    List<RowImage> images = a.capture().orElseThrow().rows();
    assertThat(a.store.kept().counts()).isEqualTo(new KeptCounts(0, 0, 0, 0));
    try (ApplyTransaction transaction = a.store.begin()) {
      for (RowImage image : images) {
        transaction.conflict(new Conflict(image, 2, 3, 41, Reason.OVERWRITTEN));
      }
      transaction.commit();
    }

    List<LoggedConflict> found = new ArrayList<>();
    a.store
        .kept()
        .conflicts(
            1,
            logged -> {
              found.add(logged);
              return false;
            });

    assertThat(a.store.kept().counts()).isEqualTo(new KeptCounts(3, 3, 0, 0));
    assertThat(found)
        .singleElement()
        .satisfies(
            logged -> {
              assertThat(logged.id()).isEqualTo(2);
              assertThat(logged.conflict())
                  .isEqualTo(new Conflict(images.get(1), 2, 3, 41, Reason.OVERWRITTEN));
              assertThat(logged.timeMillis()).isPositive();
            });
    assertThat(a.store.charset()).isEqualTo(StandardCharsets.UTF_8);
  }

  @Test
  void conflictLog_keepsTheNewest_andItsLengthIsRight() throws SQLException {
    Path file = directory.resolve("small.db");
    try (Connection application = DriverManager.getConnection("jdbc:sqlite:" + file);
        Statement statement = application.createStatement()) {
      statement.execute(TABLE);
      StoreOptions options =
          new StoreOptions(
              "n1",
              TablePatterns.NONE,
              2,
              Duration.ofSeconds(1),
              Clock.fixed(Instant.ofEpochMilli(77), ZoneOffset.UTC));
      try (SqliteReplicaStore store = SqliteReplicaStore.open(file, options)) {
        statement.execute("INSERT INTO t VALUES('a',1)");
        RowImage image = store.capture(0, Replica.ALL).orElseThrow().rows().get(0);
        for (int position : new int[] {1, 5, 2, 4, 3, 5}) {
          try (ApplyTransaction transaction = store.begin()) {
            transaction.conflict(new Conflict(image, 2, 3, position, Reason.DELETED));
            transaction.commit();
          }
        }
        List<LoggedConflict> kept = new ArrayList<>();
        store.kept().conflicts(0, kept::add);
        assertThat(kept).extracting(LoggedConflict::id).containsExactly(2L, 4L);
        assertThat(kept).extracting(LoggedConflict::timeMillis).containsOnly(77L);
        assertThat(store.kept().counts().conflicts()).isEqualTo(2);
        assertThat(store.kept().counts().newestConflict()).isEqualTo(4);
      }
    }
  }

  /** What a node learns from two others is one event all the same. */
  @Test
  void conflict_isNotedOnce_andWhatOthersLackIsFound() throws SQLException {
    Replica a = open(1, TABLE);
    Replica b = open(2, TABLE);
    a.run("INSERT INTO t VALUES('a',1),('b',2)");
    List<RowImage> images = a.capture().orElseThrow().rows();
    Conflict first = new Conflict(images.get(0), 2, 3, 41, Reason.OVERWRITTEN);
    Conflict second = new Conflict(images.get(1), 2, 3, 41, Reason.OVERWRITTEN);
    for (Replica replica : List.of(a, b, a, b)) {
      try (ApplyTransaction transaction = replica.store.begin()) {
        transaction.conflict(first);
        if (replica == a) {
          transaction.conflict(second);
        }
        transaction.commit();
      }
    }

    List<ConflictHead> heads = a.store.kept().conflictHeads(0, 10);
    assertThat(heads).hasSize(2).extracting(ConflictHead::position).containsOnly(41L);
    assertThat(a.store.kept().conflictHeads(1, 10)).isEqualTo(heads.subList(1, 2));
    assertThat(b.store.kept().lackingConflicts(heads)).isEqualTo(heads.subList(1, 2));
    assertThat(a.store.kept().lackingConflicts(b.store.kept().conflictHeads(0, 10))).isEmpty();
  }

  @Test
  void conflict_withTwoWinners_endsWithTheSameOneOnBothNodes() throws SQLException {
    Replica a = open(1, TABLE);
    Replica b = open(2, TABLE);
    a.run("INSERT INTO t VALUES('a',1)");
    RowImage image = a.capture().orElseThrow().rows().get(0);
    log(a, new Conflict(image, 1, 3, 41, Reason.UNDONE));
    log(b, new Conflict(image, 1, 2, 41, Reason.UNDONE));

    assertThat(a.store.kept().lackingConflicts(b.store.kept().conflictHeads(0, 10))).isEmpty();
    assertThat(b.store.kept().lackingConflicts(a.store.kept().conflictHeads(0, 10))).hasSize(1);
    log(a, b.store.kept().conflict(1, false).orElseThrow());
    log(b, a.store.kept().conflict(1, false).orElseThrow());

    assertThat(b.store.kept().conflictHeads(0, 10))
        .isEqualTo(a.store.kept().conflictHeads(0, 10))
        .extracting(ConflictHead::winningOrigin)
        .containsExactly(3);
  }

  private static void log(Replica replica, Conflict conflict) {
    try (ApplyTransaction transaction = replica.store.begin()) {
      transaction.learn(conflict);
      transaction.commit();
    }
  }

  @Test
  void heldRow_isFoundByItsNextImage_alsoWhenTheTableCameInBetween() throws SQLException {
    Replica a = open(1, TABLE);
    Replica b = open(2, "CREATE TABLE other(x)");
    a.run("INSERT INTO t VALUES('Key',1)");
    a.publish(b);
    assertThat(held(b))
        .singleElement()
        .satisfies(
            row -> {
              assertThat(row.held().image().table()).isEqualTo("t");
              assertThat(row.held().origin()).isEqualTo(1);
              assertThat(row.held().reason()).contains("no such table");
              assertThat(row.sinceMillis()).isPositive();
            });

    b.run(TABLE);
    a.run("UPDATE t SET v=2, k='KEY'");
    RowImage next = a.capture().orElseThrow().rows().get(0);
    try (ApplyTransaction transaction = b.store.begin()) {
      assertThat(transaction.row(next).held()).isPresent();
      transaction.row(next).unhold();
      assertThat(transaction.row(next).held()).isEmpty();
      transaction.commit();
    }
    assertThat(held(b)).isEmpty();
    assertThat(b.store.kept().counts().held()).isZero();
  }

  @Test
  void heldSchema_changesWithTheSchema_andOnlyMattersWhileRowsAreHeld() throws SQLException {
    Replica a = open(1, TABLE);
    Replica b = open(2, "CREATE TABLE other(x)");
    assertThat(b.store.heldSchema()).isEmpty();
    a.run("INSERT INTO t VALUES('a',1)");
    a.publish(b);
    long before = b.store.heldSchema().orElseThrow();
    b.reopen();
    assertThat(b.store.heldSchema()).hasValue(before);

    b.run(TABLE);

    assertThat(b.store.heldSchema().orElseThrow()).isNotEqualTo(before);
    try (ApplyTransaction transaction = b.store.begin()) {
      Held held = transaction.heldBefore(Long.MAX_VALUE, 10).get(0);
      assertThat(transaction.row(held.image()).write()).isEqualTo(WriteResult.Stored.STORED);
      transaction.row(held.image()).unhold();
      transaction.commit();
    }
    assertThat(b.query("SELECT k,v FROM t")).isEqualTo("a|1");
    try (ApplyTransaction transaction = b.store.begin()) {
      assertThat(transaction.heldBefore(Long.MAX_VALUE, 10)).isEmpty();
    }
    assertThat(b.store.heldSchema()).isEmpty();
  }

  @Test
  void heldRows_areReadNewestFirst_inParts_andKeepTheirPlaceWithANewReason() throws SQLException {
    Replica a = open(1, TABLE);
    Replica b = open(2, "CREATE TABLE other(x)");
    for (String key : List.of("a", "b", "c")) {
      a.run("INSERT INTO t VALUES('" + key + "',1)");
      a.publish(b);
    }
    try (ApplyTransaction transaction = b.store.begin()) {
      List<Held> first = transaction.heldBefore(Long.MAX_VALUE, 2);
      List<Held> rest = transaction.heldBefore(first.get(1).id(), 2);
      assertThat(first).hasSize(2);
      assertThat(rest).hasSize(1);
      assertThat(first.get(0).id()).isGreaterThan(first.get(1).id());
      transaction.row(rest.get(0).image()).stillHeld("another reason");
      assertThat(transaction.heldBefore(first.get(1).id(), 2))
          .containsExactly(new Held(rest.get(0).id(), rest.get(0).image(), 1, "another reason"));
      transaction.commit();
    }
    assertThat(held(b)).extracting(row -> row.held().reason()).contains("another reason");
  }

  @Test
  void localWriteOfAHeldKey_hasNotSeenTheHeldImage() throws SQLException {
    Replica a = open(1, TABLE);
    Replica b = open(2, "CREATE TABLE other(x)");
    a.run("INSERT INTO t VALUES('a',1)");
    a.publish(b);

    b.run(TABLE, "INSERT INTO t VALUES('A','mine'),('free','mine')");

    assertThat(b.capture().orElseThrow().rows())
        .extracting(RowImage::over)
        .containsExactly(true, false);
  }
}
