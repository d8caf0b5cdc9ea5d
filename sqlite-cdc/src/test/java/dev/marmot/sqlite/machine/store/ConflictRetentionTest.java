package dev.marmot.sqlite.machine.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.kept.RemovedRow;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A conflict log of three entries, and what becomes of the others. */
final class ConflictRetentionTest {
  @TempDir Path directory;
  private Connection application;
  private SqliteReplicaStore store;
  private ConflictRetention retention;
  private RowImage row;
  private Instant now = Instant.EPOCH;
  private long sharedUpTo = Long.MAX_VALUE;
  private long maxBytes = 1 << 20;

  @BeforeEach
  void open() throws SQLException {
    application = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("app.db"));
    run("CREATE TABLE t(k TEXT PRIMARY KEY, v)");
    openStore();
    run("INSERT INTO t VALUES('a','lost')");
    row = store.capture(0, Replica.ALL).orElseThrow().rows().get(0);
  }

  @AfterEach
  void close() throws SQLException {
    store.close();
    application.close();
  }

  private void openStore() {
    StoreOptions options =
        new StoreOptions("n1", TablePatterns.NONE, 3, Duration.ofSeconds(1), () -> now);
    store = SqliteReplicaStore.open(directory.resolve("app.db"), options);
    retention = store.kept().archiveConflicts(directory.resolve("archive"), () -> maxBytes);
  }

  private void restart() {
    store.close();
    openStore();
  }

  private void run(String sql) throws SQLException {
    try (Statement statement = application.createStatement()) {
      statement.execute(sql);
    }
  }

  private List<Conflict> at(Reason reason, long... positions) {
    return LongStream.of(positions).mapToObj(at -> new Conflict(row, 2, 3, at, reason)).toList();
  }

  private void log(Reason reason, long... positions) {
    try (ApplyTransaction tx = store.begin()) {
      at(reason, positions).forEach(tx::conflict);
      tx.commit();
    }
  }

  /** Returns the row that was in its place. */
  private Optional<RowImage> restoreArchived(long id) {
    Conflict entry = store.kept().conflict(id, true).orElseThrow();
    return store.kept().restore(1).row(entry, false, Optional.empty()).result();
  }

  private void trim() {
    while (retention.step(id -> id <= sharedUpTo)) {
      assertThat(table()).hasSizeGreaterThanOrEqualTo(3);
    }
  }

  private List<Long> table() {
    List<Long> positions = new ArrayList<>();
    store.kept().conflicts(0, entry -> positions.add(entry.conflict().position()));
    return positions;
  }

  private List<Long> archive() {
    List<Long> positions = new ArrayList<>();
    store.kept().archivedConflicts(0, entry -> positions.add(entry.conflict().position()));
    return positions;
  }

  @Test
  void lostRowsStayInTheTable_untilOtherNodesHaveThem() {
    log(Reason.DELETED, 2, 1, 3, 4, 5);
    sharedUpTo = 1;
    trim();
    assertThat(table()).hasSize(5);

    sharedUpTo = 2;
    trim();
    assertThat(archive()).containsExactly(1L, 2L);
  }

  @Test
  void noiseIsEvictedFirst_thenLostRowsMoveToTheArchive() throws SQLException {
    log(Reason.OVERWRITTEN, 1, 2);
    log(Reason.EQUAL, 3, 4, 5);
    log(Reason.DELETED, 6);
    trim();
    assertThat(table()).containsExactly(1L, 2L, 6L);
    assertThat(archive()).isEmpty();
    assertThat(store.kept().archiveUsage().evicted()).isEqualTo(3);

    log(Reason.DISPLACED, 7, 8);
    trim();
    restart();

    assertThat(table()).containsExactly(6L, 7L, 8L);
    assertThat(archive()).containsExactly(1L, 2L);
    List<Long> newestFirst = new ArrayList<>();
    store.kept().conflictsBefore(3, true, entry -> newestFirst.add(entry.id()));
    assertThat(newestFirst).containsExactly(2L, 1L);
    assertThat(store.kept().archiveWarnings()).isEmpty();
    run("DELETE FROM t");
    assertThat(restoreArchived(2)).isEmpty();
    assertThat(store.kept().present(row).orElseThrow().values()).isEqualTo(row.values());
  }

  @Test
  void loggedConflicts_countEachEntryOnce_alsoWhenItHasLeftTheTable() {
    log(Reason.OVERWRITTEN, 1, 2, 3);
    restart();
    log(Reason.OVERWRITTEN, 4, 5, 6, 7);
    log(Reason.EQUAL, 8, 9);
    log(Reason.DELETED, 10);
    trim();
    assertThat(store.kept().loggedConflicts())
        .isEqualTo(Map.of("OVERWRITTEN", 4L, "EQUAL", 2L, "DELETED", 1L));
    log(Reason.DELETED, 10, 11);
    assertThat(store.kept().loggedConflicts())
        .containsEntry("OVERWRITTEN", 4L)
        .containsEntry("DELETED", 2L);
  }

  @Test
  void removedEntries_areNotLearnedAgain_butAnOldUnknownLossIs() {
    log(Reason.OVERWRITTEN, 2, 4, 6, 7);
    log(Reason.EQUAL, 5);
    log(Reason.OVERWRITTEN, 8);
    trim();
    restart();

    assertThat(store.kept().unknownConflicts(at(Reason.EQUAL, 5, 9)))
        .isEqualTo(at(Reason.EQUAL, 9));
    assertThat(store.kept().unknownConflicts(at(Reason.OVERWRITTEN, 1, 2, 3, 4, 6)))
        .isEqualTo(at(Reason.OVERWRITTEN, 1, 3));
  }

  @Test
  void stopBetweenArchivingAndDeleting_leavesEachEntryOnce() throws SQLException {
    log(Reason.OVERWRITTEN, 1, 2, 3, 4, 5);
    run("BEGIN IMMEDIATE");
    assertThat(retention.step(id -> id <= sharedUpTo)).isFalse();
    run("ROLLBACK");
    restart();
    assertThat(table()).hasSize(5);
    assertThat(archive()).containsExactly(1L, 2L);

    trim();

    assertThat(table()).containsExactly(3L, 4L, 5L);
    assertThat(archive()).containsExactly(1L, 2L);
  }

  @Test
  void archiveThatCannotBeWritten_discardsNothing_andWarns() throws IOException {
    Path obstacle = Files.createFile(directory.resolve("archive"));
    log(Reason.OVERWRITTEN, 1, 2, 3, 4, 5);
    trim();
    assertThat(table()).hasSize(5);
    assertThat(store.kept().archiveWarnings())
        .singleElement()
        .asString()
        .contains("cannot archive");

    Files.delete(obstacle);
    // What a first write leaves on a full disk.
    Files.createFile(Files.createDirectory(obstacle).resolve("conflicts-000000000001.db"));
    trim();

    assertThat(archive()).containsExactly(1L, 2L);
    assertThat(store.kept().archiveWarnings()).isEmpty();
  }

  @Test
  void fullArchive_warnsForAnHour_thenDeletesItsOldestFile() {
    maxBytes = 30_000; // a file of one entry has three pages
    for (long position = 1; position <= 6; position++) {
      log(Reason.OVERWRITTEN, position);
      trim();
      assertThat(store.kept().archiveWarnings()).hasSize(position < 5 ? 0 : 1);
    }
    now = now.plus(ConflictRetention.NOTICE).minusSeconds(1);
    trim();
    assertThat(archive()).containsExactly(1L, 2L, 3L);

    now = now.plusSeconds(1);
    trim();

    assertThat(archive()).containsExactly(2L, 3L);
    assertThat(store.kept().archiveUsage().discarded()).isEqualTo(1);
    assertThat(store.kept().archiveWarnings()).singleElement().asString().contains("(1 so far)");
    restart();
    assertThat(store.kept().unknownConflicts(at(Reason.OVERWRITTEN, 1))).isEmpty();
  }

  @Test
  void highestId_isNeverAssignedTwice() {
    log(Reason.OVERWRITTEN, 1, 2, 3);
    log(Reason.EQUAL, 4);
    trim();
    log(Reason.OVERWRITTEN, 5);

    assertThat(store.kept().conflictHeads(4, 9)).hasSize(1);
  }

  private String removed() {
    trim();
    return String.join("; ", store.kept().removedRows().warnings());
  }

  @Test
  void removedRows_areWarnedOfThroughArchivingAndRestarts_untilTheyAreReviewed()
      throws SQLException {
    run("DELETE FROM t");
    log(Reason.DISPLACED, 11);
    log(Reason.INSERTED_TWICE, 12);
    log(Reason.ROLLED_BACK, 13);
    log(Reason.OVERWRITTEN, 14, 15);
    log(Reason.DELETED, 16);
    store.kept().removedRows().await(Long.MAX_VALUE);
    trim();
    restart();
    assertThat(archive()).containsExactly(11L, 12L, 13L);
    assertThat(removed()).contains("(3 in t)");
    assertThat(restoreArchived(1)).isEmpty();
    assertThat(store.kept().present(row)).isPresent();
    assertThat(store.kept().removedRows().dismiss("other")).isZero();
    assertThat(store.kept().removedRows().dismiss("T")).isEqualTo(2);
    restart();
    assertThat(removed()).isEmpty();
    log(Reason.DISPLACED, 2);
    assertThat(removed()).as("a row that is back").isEmpty();
    run("DELETE FROM t");
    log(Reason.DISPLACED, 1);
    assertThat(removed()).as("a late entry of an early position").contains("(1 in t)");
  }

  @Test
  void orphan_countsOnlyIfItsRowIsGoneWhenItIsLogged() throws SQLException {
    log(Reason.ORPHANED, 1);
    assertThat(removed()).isEmpty();
    run("DELETE FROM t");
    restart();
    assertThat(removed()).isEmpty();
    log(Reason.ORPHANED, 2);
    log(Reason.ORPHANED, 3);
    restart();
    assertThat(removed()).as("one row that has lost twice").contains("(1 in t)");
    assertThat(store.kept().removedRows().dismiss("")).isEqualTo(1);
    log(Reason.DROPPED, 4);
    assertThat(removed()).contains("(1 in t)");
  }

  @Test
  void ruleCascade_silencesOrphans_butNoOtherRemoval() throws SQLException {
    run("DELETE FROM t");
    try (ApplyTransaction tx = store.begin()) {
      tx.merging().changePolicy("1 merge *; cascade T");
      tx.commit();
    }
    log(Reason.ORPHANED, 1);
    assertThat(removed()).isEmpty();
    assertThat(table()).containsExactly(1L);
    log(Reason.DISPLACED, 2);
    assertThat(removed()).contains("(1 in t)");
  }

  @Test
  void review_outlastsAnOlderReportOfAnotherNode() throws SQLException {
    run("DELETE FROM t");
    log(Reason.DISPLACED, 1);
    trim();
    RemovalReview rows = store.kept().removedRows();
    List<RemovedRow> report = rows.after(0);
    assertThat(rows.dismiss("")).isEqualTo(1);
    rows.learn(report);
    assertThat(removed()).isEmpty();
    assertThat(rows.after(report.get(0).entry().id()))
        .map(RemovedRow::state)
        .containsExactly(RemovedRow.State.REVIEWED);
  }

  @Test
  void damagedListOfRemovedRows_isReported_andMadeAgainOnceItIsDeleted() throws Exception {
    run("DELETE FROM t");
    log(Reason.DISPLACED, 1);
    Path ledger = Files.writeString(directory.resolve("removed-rows.db"), "damaged".repeat(100));
    assertThat(removed()).contains("cannot keep the list");
    Files.delete(ledger);
    assertThat(removed()).contains("(1 in t)").doesNotContain("cannot");
  }
}
