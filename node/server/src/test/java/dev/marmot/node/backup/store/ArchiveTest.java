package dev.marmot.node.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.backup.store.StoredFile.Sort;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a store keeps, and how an upload goes on. */
final class ArchiveTest {
  @Test
  void twoYearsOfPruning_keepEveryMomentOfAWeek_andWeeksAndMonths() {
    Instant now = Instant.parse("2025-01-01T00:00:00Z");
    Map<String, Long> store = new HashMap<>(Map.of("README", 1L));
    StoredFile former =
        new StoredFile("former", Sort.SNAPSHOTS, 5000, 0, now.minusSeconds(1), ".json");
    Stream.of(former, new StoredFile("h", Sort.PARTS, 0, 1, now, ".zst"))
        .forEach(file -> store.put(file.name(), 1L));
    for (int day = 1; day < 730; day++) {
      now = now.plus(Duration.ofDays(1));
      Stream.of(
              new StoredFile("h", Sort.CHANGES, day - 1, day, now, ".zst"),
              new StoredFile("h", Sort.PARTS, day, 1, now, ".zst"),
              new StoredFile("h", Sort.SNAPSHOTS, day, 1, now, ".json"))
          .forEach(file -> store.put(file.name(), 1L));
      KeepPolicy.parse("7d/4w/12m")
          .surplus(Holdings.of(store), now)
          .forEach(file -> store.remove(file.name()));
    }
    Holdings left = Holdings.of(store);
    assertThat(left.snapshots())
        .startsWith(former)
        .hasSize(1 + 12 + 3 + 8)
        .allMatch(snapshot -> left.parts(snapshot).size() == snapshot.number());
    assertThat(store).containsKey("README").hasSize(2 + 2 * 23 + 7);
    assertThat(
            new RestorePoint(
                    Optional.empty(), Optional.of(now.minus(Duration.ofDays(7))), Optional.empty())
                .base(left)
                .map(left::reach))
        .contains(729L);
  }

  @ParameterizedTest
  @CsvSource({"400", "-400"})
  void snapshotOfAWrongClock_isNoBaseForAMoment_andCostsNoOther(int days) {
    Instant start = Instant.parse("2025-01-01T00:00:00Z");
    Map<String, Long> store = new HashMap<>();
    for (int day = 0; day < 7; day++) {
      Instant time = start.plus(Duration.ofDays(day + (day == 5 ? days : 0)));
      store.put(new StoredFile("h", Sort.SNAPSHOTS, day, 0, time, ".json").name(), 1L);
      store.put(new StoredFile("h", Sort.CHANGES, day, day + 1, time, ".zst").name(), 1L);
    }
    Holdings holdings = Holdings.of(store);
    assertThat(holdings.snapshots()).map(StoredFile::position).isSorted();
    assertThat(
            new RestorePoint(
                    Optional.empty(), Optional.of(start.plus(Duration.ofDays(3))), Optional.empty())
                .base(holdings)
                .map(StoredFile::position))
        .contains(3L);
    assertThat(KeepPolicy.parse("7d").surplus(holdings, start.plus(Duration.ofDays(6)))).isEmpty();
  }

  @Test
  void upload_goesOnWithWhatFailed_andIsNoSnapshotBefore(@TempDir Path directory) throws Exception {
    ObjectStore real = new DirectoryStore(directory.resolve("store"));
    List<String> attempts = new ArrayList<>();
    ObjectStore failing =
        (ObjectStore)
            Proxy.newProxyInstance(
                ObjectStore.class.getClassLoader(),
                new Class<?>[] {ObjectStore.class},
                (proxy, method, arguments) -> {
                  if (!method.getName().equals("put")) {
                    return method.invoke(real, arguments);
                  }
                  assertThat(Holdings.of(real.list()).snapshots()).isEmpty();
                  attempts.add(
                      StoredFile.parse((String) arguments[0])
                          .map(file -> file.sort() + " " + file.number())
                          .orElseThrow());
                  if (attempts.size() == 2) {
                    throw new IOException("it is away");
                  }
                  return method.invoke(real, arguments);
                });
    Path file = directory.resolve("app.db");
    try (Connection db = DriverManager.getConnection("jdbc:sqlite:" + file)) {
      Statements.execute(db, "CREATE TABLE t AS SELECT randomblob(70000) AS v");
    }
    try (SqliteReplicaStore store = SqliteReplicaStore.open(file, StoreOptions.defaults("n1"));
        StagedReplica staged = store.stage()) {
      SqliteSnapshot snapshot = (SqliteSnapshot) staged.seal();
      Files.writeString(Path.of(snapshot.path() + ".part"), "left by a killed process");
      StoredFile saved =
          new Archive(failing, Packing.PLAIN)
              .save(
                  snapshot.path(),
                  snapshot.state().position(),
                  "h",
                  TablePatterns.NONE,
                  done -> {});
      assertThat(attempts).containsExactly("PARTS 1", "SNAPSHOTS 1", "SNAPSHOTS 1");
      Archive archive = new Archive(real, Packing.PLAIN);
      assertThat(
              Files.mismatch(
                  new Retrieval(archive, words -> {})
                      .fetch("h", directory.resolve("back.db"))
                      .path(),
                  snapshot.path()))
          .isEqualTo(-1);

      byte[] bytes = Files.readAllBytes(snapshot.path());
      putInTwoParts(real, saved, bytes, directory);
      assertThat(
              new Retrieval(archive, words -> {}).fetch("h", directory.resolve("parts.db")).path())
          .hasBinaryContent(bytes);
      real.delete(List.of(archive.holdings().parts(saved).get(1).name()));
      assertThatThrownBy(
              () -> new Retrieval(archive, words -> {}).fetch("h", directory.resolve("half.db")))
          .hasMessageContaining("missing or damaged");
    }
  }

  /** As formats 2 to 4 stored a large snapshot. */
  private static void putInTwoParts(
      ObjectStore real, StoredFile saved, byte[] bytes, Path directory) throws IOException {
    for (int part = 1; part <= 2; part++) {
      Path packed = Files.createTempFile(directory, "part", "");
      try (OutputStream out = Packing.PLAIN.pack(packed)) {
        out.write(bytes, (part - 1) * bytes.length / 2, bytes.length / 2);
      }
      real.put(
          new StoredFile(
                  "h", Sort.PARTS, saved.position(), part, saved.time(), Packing.PLAIN.suffix())
              .name(),
          packed);
    }
  }

  /** History a began at second 1, and b at second 10. */
  @ParameterizedTest
  @CsvSource({"a, 9, b", "a unstored, 9, b", "a, 11, a b", "'', 9, a b", "*, 9, b", "*, 11, a b"})
  void newHistory_displacesOnlyASilentOneThatItContinues(
      String continues, int lastOfA, String meant) {
    Instant first = Instant.ofEpochSecond(1);
    Instant second = Instant.ofEpochSecond(10);
    Holdings holdings =
        Holdings.of(
                Map.of(
                    new StoredFile("a", Sort.SNAPSHOTS, 0, 1, first, ".json").name(),
                    1L,
                    new StoredFile("b", Sort.SNAPSHOTS, 0, 1, second, ".json").name(),
                    1L))
            .with(
                Map.of(
                    "a",
                    new StoreHead(first, Instant.ofEpochSecond(lastOfA), 0, ""),
                    "b",
                    new StoreHead(second, second, 0, continues)));
    assertThat(String.join(" ", RestorePoint.NEWEST.histories(holdings))).isEqualTo(meant);
    assertThat(
            new RestorePoint(Optional.empty(), Optional.of(first), Optional.empty())
                .histories(holdings))
        .containsExactly("a");
  }

  @ParameterizedTest
  @CsvSource({"/~/a/b, a/b/f", "/~, ./f", "/%7E/a/, a/f", "/a, /a/f", "'', f"})
  void sftpPath_canBeBelowTheHomeDirectory(String path, String file) {
    assertThat(RcloneRemote.of("sftp://ann@host" + path).file("f")).isEqualTo(":sftp:" + file);
  }

  @Test
  void credentialsOfTheStore_replaceAllOfTheApplications() {
    Map<String, String> variables =
        new HashMap<>(
            Map.of(
                "AWS_ACCESS_KEY_ID",
                "app",
                "AWS_SESSION_TOKEN",
                "app",
                "MARMOT_STORE_AWS_ACCESS_KEY_ID",
                "store"));
    Rclone.preferOwnVariables(variables);
    assertThat(variables).containsEntry("AWS_ACCESS_KEY_ID", "store").doesNotContainValue("app");
  }
}
