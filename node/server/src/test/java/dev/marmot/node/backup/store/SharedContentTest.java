package dev.marmot.node.backup.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.exceptionfactory.jagged.x25519.X25519KeyPairGenerator;
import dev.marmot.node.Node;
import dev.marmot.node.RunningNode;
import dev.marmot.node.config.LocalPorts;
import dev.marmot.node.config.NodeConfigLoader;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.schema.TablePatterns;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Snapshots of a real directory in an encrypted store. */
@Tag("ci")
final class SharedContentTest {
  private static final int MIB = 1 << 20;
  private static final KeepPolicy NEWEST_ONLY = KeepPolicy.parse("0d");

  @TempDir static Path shared;
  @TempDir Path directory;
  private static Packing packing = Packing.PLAIN;

  /** The second backup lacks two photos, and has a new one in the middle. */
  @BeforeAll
  static void backUp() throws Exception {
    packing = newKey();
    Path data = Files.createDirectory(shared.resolve("data"));
    for (int number = 0; number < 16; number += 2) {
      Files.write(data.resolve("photo" + number), photo(number));
    }
    Map<String, String> options =
        Map.of(
            "node-id",
            "1",
            "data-dir",
            data.toString(),
            "exec",
            "sleep 600",
            "shards",
            "1",
            "bootstrap",
            LocalPorts.choose(1).bootstrap(1));
    try (RunningNode node = Node.start(NodeConfigLoader.load(options, Map.of()), step -> {})) {
      node.control().awaitReady(Duration.ofSeconds(60));
      for (String name : List.of("first", "second")) {
        var unused =
            node.control()
                .answer(
                    ControlGrpc.getSaveSnapshotMethod(),
                    SaveSnapshotRequest.newBuilder().setFile(shared + "/" + name).build());
        Files.deleteIfExists(data.resolve("photo6"));
        Files.deleteIfExists(data.resolve("photo8"));
        Files.write(data.resolve("photo3"), photo(3));
      }
    }
  }

  private static Packing newKey() throws Exception {
    return Packing.withKeys(new X25519KeyPairGenerator().generateKeyPair().getPrivate().toString());
  }

  private static byte[] photo(int number) {
    byte[] bytes = new byte[MIB + number];
    new Random(number).nextBytes(bytes);
    return bytes;
  }

  @Test
  void thirtySnapshots_holdUnchangedContentOnce() throws IOException {
    for (int position = 0; position < 30; position++) {
      save(archive(), "first", position);
    }
    long stored = archive().store().list().values().stream().mapToLong(Long::longValue).sum();
    assertThat(stored).isBetween(8L * MIB, 9L * MIB);
    assertThat(restored(archive(), 29).resolve("photo8")).hasBinaryContent(photo(8));
  }

  @ParameterizedTest
  @ValueSource(strings = {"emptied", "removed", "flipped"})
  void damagedChunk_failsTheCheck_andIsNotUsedAgain(String damage) throws IOException {
    StoreCheck check = new StoreCheck(archive(), directory);
    StoredChunk chunk =
        archive().description(save(archive(), "first", 1)).orElseThrow().chunks().get(3);
    check.run("h");
    Path file = directory.resolve("store").resolve(chunk.name());
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.delete(file);
    if (!damage.equals("removed")) {
      Files.write(file, damage.equals("emptied") ? new byte[0] : bytes);
    }
    assertThatThrownBy(() -> check.run("h")).hasMessageContaining(chunk.name());

    save(archive(), "first", 2);
    check.run("h");
    assertThat(archive().holdings().chunks())
        .hasSize(
            archive().description(save(archive(), "first", 3)).orElseThrow().chunks().size()
                + (damage.equals("removed") ? 0 : 1));
    assertThat(restored(archive(), 2).resolve("photo8")).hasBinaryContent(photo(8));
  }

  @Test
  void damagedOrMissingChanges_failTheCheck() throws IOException {
    StoreCheck check = new StoreCheck(archive(), directory);
    save(archive(), "first", 1);
    List<FeedPiece> pieces = List.of(FeedPiece.newBuilder().setPosition(2).setLast(true).build());
    long shipped =
        archive()
            .ship(
                "h",
                1,
                after -> after == 1 ? pieces : List.of(),
                directory.resolve("shipment"),
                true);
    var unused = archive().putHead("h", archive().claim("h", "").at(shipped));
    check.run("h");
    Holdings holdings = archive().holdings();
    Path file =
        directory
            .resolve("store")
            .resolve(holdings.chain(holdings.snapshots().get(0)).get(0).name());
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) - 1));
    assertThatThrownBy(() -> check.run("h")).hasMessageContaining("/changes/");
    Files.delete(file);
    assertThatThrownBy(() -> check.run("h"))
        .hasMessageContaining("lacks the changes after position 1");
  }

  @Test
  void insertion_changesOnlyTheChunksAroundIt() throws IOException {
    List<Set<Integer>> both = new ArrayList<>();
    for (String inserted : List.of("", "x")) {
      Set<Integer> chunks = new HashSet<>();
      Chunker chunker =
          new Chunker(
              1, 0, (chunk, length) -> chunks.add(Arrays.hashCode(Arrays.copyOf(chunk, length))));
      chunker.write(inserted.getBytes(StandardCharsets.UTF_8));
      for (int number = 0; number < 8; number++) {
        chunker.write(photo(number));
      }
      both.add(chunks);
    }
    assertThat(both.get(1))
        .hasSizeGreaterThan(10)
        .filteredOn(it -> !both.get(0).contains(it))
        .hasSize(1);
  }

  @Test
  void newKey_opensAllOfTheNextSnapshot() throws Exception {
    save(archive(), "first", 1);
    Archive other = new Archive(archive().store(), newKey());
    save(other, "first", 2);
    assertThat(restored(other, 2).resolve("photo8")).hasBinaryContent(photo(8));
  }

  @Test
  void pruningThatIsInterruptedAfterEachFile_leavesEveryListedSnapshotWhole() throws IOException {
    save(archive(), "first", 1);
    StoredFile kept = save(archive(), "second", 2);
    Archive failing =
        intercepting(
            "delete",
            names -> {
              if (!((List<?>) names).isEmpty()) {
                archive().store().delete(List.of((String) ((List<?>) names).get(0)));
                throw new IOException("killed");
              }
            });
    Pruning pruning = new Pruning(failing, NEWEST_ONLY, history -> true);
    Instant later = Instant.now().plus(Duration.ofDays(3));
    while (!pruning.surplus(archive().holdings(), later).isEmpty()) {
      assertThatThrownBy(() -> pruning.run(archive().holdings(), later))
          .hasMessageContaining("killed");
      for (StoredFile snapshot : archive().holdings().snapshots()) {
        assertThat(restored(archive(), snapshot.position()).resolve("photo0"))
            .hasBinaryContent(photo(0));
      }
    }
    assertThat(archive().holdings().chunks())
        .containsOnlyKeys(archive().description(kept).orElseThrow().chunks());
  }

  /** With a rival, another node stores a newer snapshot first, which lacks some shared chunks. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pruningBeforeEachRequestOfAnUpload_leavesAWholeSnapshot(boolean rival) throws IOException {
    for (int request = 0; ; request++) {
      FileTrees.delete(directory.resolve("store"));
      save(archive(), "first", 1);
      AtomicInteger ahead = new AtomicInteger(request);
      Archive slow =
          intercepting(
              ".*",
              argument -> {
                if (ahead.getAndDecrement() == 0) {
                  if (rival) {
                    save(archive(), "second", 3);
                  }
                  prune(archive(), NEWEST_ONLY, Instant.now());
                }
              });
      save(slow, "first", 2);
      if (ahead.get() >= 0) {
        assertThat(request).isGreaterThan(5);
        return;
      }
      assertThat(archive().holdings().snapshots())
          .map(StoredFile::position)
          .contains(rival ? 3L : 2L);
      for (StoredFile snapshot : archive().holdings().snapshots()) {
        assertThat(
                Files.mismatch(
                    restored(archive(), snapshot.position()).resolve("photo0"),
                    shared.resolve("data/photo0")))
            .isEqualTo(-1);
      }
    }
  }

  @Test
  void uploadThatAnotherOvertakes_survivesAPruningThatDoesNotSeeIt() throws IOException {
    save(archive(), "first", 1);
    AtomicInteger puts = new AtomicInteger();
    Archive slow =
        intercepting(
            "put",
            name -> {
              if (puts.getAndIncrement() == 0) {
                save(archive(), "second", 2);
              }
            });
    StoredFile hidden = save(slow, "first", 3);
    prune(hiding(hidden), NEWEST_ONLY, Instant.now().plus(Duration.ofDays(3)));
    assertThat(archive().holdings().snapshots()).map(StoredFile::position).containsExactly(2L, 3L);
    assertThat(restored(archive(), 3).resolve("photo8")).hasBinaryContent(photo(8));
  }

  @Test
  void snapshotThatNoListingShowsAnyMore_staysKnownToLaterOnes() throws IOException {
    StoredFile hidden = save(archive(), "first", 1);
    save(archive(), "first", 2);
    save(hiding(hidden), "second", 3);
    assertThatThrownBy(() -> prune(hiding(hidden), NEWEST_ONLY, Instant.now()))
        .hasMessageContaining("its listing lacks " + hidden.name());
  }

  @Test
  void snapshotThatLacksAChunk_replacesNoOlderOne() throws IOException {
    save(archive(), "first", 1);
    StoredFile newest = save(archive(), "second", 2);
    archive().store().delete(List.of(ownChunk(newest)));
    prune(archive(), NEWEST_ONLY, Instant.now());
    assertThat(restored(archive(), 1).resolve("photo8")).hasBinaryContent(photo(8));

    save(archive(), "second", 3);
    prune(archive(), NEWEST_ONLY, Instant.now());
    assertThat(archive().holdings().snapshots()).map(StoredFile::position).containsExactly(3L);
  }

  @Test
  void changedDescription_keepsAllChunks_andFailsThePruning() throws IOException {
    save(archive(), "first", 1);
    StoredFile newest = save(archive(), "second", 2);
    Path file = directory.resolve("store").resolve(newest.name());
    Files.writeString(file, Files.readString(file).replaceFirst("_\\d+\\.zst", "_1.zst"));
    Map<StoredChunk, Long> chunks = archive().holdings().chunks();
    assertThatThrownBy(() -> prune(archive(), NEWEST_ONLY, Instant.now()))
        .hasMessageContaining(newest.name() + " cannot be used: it is damaged");
    assertThat(archive().holdings().chunks()).isEqualTo(chunks);
  }

  @Test
  void chunkThatIsAcknowledgedAndLost_failsTheUpload() throws IOException {
    StoredFile first = save(archive(), "first", 1);
    Archive losing =
        intercepting(
            "list",
            none ->
                archive()
                    .store()
                    .delete(
                        archive().holdings().chunks().keySet().stream()
                            .filter(chunk -> chunk.time().isAfter(first.time()))
                            .map(StoredChunk::name)
                            .toList()));
    assertThatThrownBy(() -> save(losing, "second", 2)).hasMessageContaining("after its upload");
    assertThat(archive().holdings().snapshots()).containsExactly(first);
  }

  @Test
  void chunkOfAFailedUpload_goesOnceASnapshotIsTwoDaysYounger() throws IOException {
    String old = abandonChunk(Duration.ofDays(3));
    String young = abandonChunk(Duration.ofDays(1));
    save(archive(), "first", 1);
    prune(archive(), NEWEST_ONLY, Instant.now().plus(Duration.ofDays(9)));
    assertThat(archive().store().list()).containsKey(young).doesNotContainKey(old);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void descriptionsOfAnEarlierRelease_releaseChunksOnlyIfTheyExplainAll(boolean hides)
      throws IOException {
    StoredFile oldest = save(archive(), "second", 1);
    save(archive(), "first", 2);
    save(archive(), "first", 3);
    for (StoredFile snapshot : archive().holdings().snapshots()) {
      Path file = directory.resolve("store").resolve(snapshot.name());
      JsonObject json = new JsonObject(Files.readString(file));
      json.fieldNames().removeAll(Set.of("earlier", "self"));
      Files.writeString(file, json.encode());
    }
    String chunk = ownChunk(oldest);
    prune(hides ? hiding(oldest) : archive(), NEWEST_ONLY, Instant.now().plus(Duration.ofDays(3)));
    assertThat(archive().store().list().containsKey(chunk)).isEqualTo(hides);
    assertThat(restored(archive(), hides ? 1 : 3).resolve("photo0")).hasBinaryContent(photo(0));
  }

  private String abandonChunk(Duration age) throws IOException {
    String name =
        "h/chunks/00/%s_%d.zst".formatted("0".repeat(30), Instant.now().minus(age).toEpochMilli());
    archive().store().put(name, Files.writeString(directory.resolve("chunk"), "content"));
    return name;
  }

  /** The first chunk of a directory holds its position. */
  private String ownChunk(StoredFile snapshot) throws IOException {
    return archive().description(snapshot).orElseThrow().chunks().get(0).name();
  }

  private static void prune(Archive archive, KeepPolicy policy, Instant now) throws IOException {
    new Pruning(archive, policy, history -> true).run(archive.holdings(), now);
  }

  private Archive hiding(StoredFile snapshot) {
    return proxied(
        (proxy, method, arguments) -> {
          Object reply = method.invoke(archive().store(), arguments);
          if (reply instanceof Map<?, ?> listing) {
            listing.remove(snapshot.name());
          }
          return reply;
        });
  }

  @Test
  void listingThatEndsBeforeTheHead_failsRestoreAndPruning() throws IOException {
    save(archive(), "first", 1);
    var unused = archive().putHead("h", archive().claim("h", "").at(5));
    assertThatThrownBy(
            () ->
                new Retrieval(archive(), step -> {})
                    .restore(RestorePoint.NEWEST, directory.resolve("out")))
        .hasMessageContaining("not in its listing");
    assertThatThrownBy(
            () ->
                new Pruning(archive(), NEWEST_ONLY, history -> true)
                    .run(archive().holdings(), Instant.now()))
        .hasMessageContaining("truncates listings");
  }

  private interface Hook {
    void before(Object argument) throws IOException;
  }

  private Archive intercepting(String name, Hook hook) {
    return proxied(
        (proxy, method, arguments) -> {
          if (method.getName().matches(name)) {
            hook.before(arguments == null ? List.of() : arguments[0]);
          }
          return method.invoke(archive().store(), arguments);
        });
  }

  private static Archive proxied(InvocationHandler store) {
    return new Archive(
        (ObjectStore)
            Proxy.newProxyInstance(
                ObjectStore.class.getClassLoader(), new Class<?>[] {ObjectStore.class}, store),
        packing);
  }

  private Archive archive() {
    return new Archive(new DirectoryStore(directory.resolve("store")), packing);
  }

  private static StoredFile save(Archive archive, String backup, long position) throws IOException {
    return archive.save(shared.resolve(backup), position, "h", TablePatterns.NONE, done -> {});
  }

  private Path restored(Archive archive, long position) throws IOException {
    Path target = Files.createTempDirectory(directory, "restored");
    new Retrieval(archive, step -> {})
        .restore(
            new RestorePoint(Optional.empty(), Optional.empty(), Optional.of(position)), target);
    return target;
  }
}
