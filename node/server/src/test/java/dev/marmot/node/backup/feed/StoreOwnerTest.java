package dev.marmot.node.backup.feed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.KeepPolicy;
import dev.marmot.node.backup.store.ObjectStore;
import dev.marmot.node.backup.store.Packing;
import dev.marmot.node.backup.store.StoredFile;
import dev.marmot.node.config.StoreConfig;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a cluster writes to its store beside the backups. */
final class StoreOwnerTest {
  @ParameterizedTest
  @CsvSource({"400, 9", "1, 8"})
  void snapshotAfterALeapOfTheClock_prunesAsOfTheOneBefore(
      int leap, int left, @TempDir Path directory) throws IOException {
    Archive archive = new Archive(ObjectStore.at(directory.toString(), Map.of()), Packing.PLAIN);
    SinkBook book = new SinkBook(directory.resolve("sinks"), "test");
    book.nameHistory();
    String name = "";
    for (int day = 0; day <= 20; day++) {
      Instant time =
          Instant.now().minus(Duration.ofDays(day == 20 ? 0 : leap + 19 - day)).minusSeconds(60);
      name =
          new StoredFile(book.history(), StoredFile.Sort.SNAPSHOTS, day, 1, time, ".json", false)
              .name();
      Path content = Files.writeString(directory.resolve("content"), "{\"format\":3}");
      archive.store().put(name, content);
      archive.store().put(name.replace("snapshots", "parts").replace("json", "zst"), content);
    }
    new StoreOwner(
            new StoreConfig(
                archive,
                Duration.ofDays(1),
                Duration.ofSeconds(10),
                Duration.ofHours(6),
                KeepPolicy.parse("7d")),
            book)
        .prune(name);
    assertThat(archive.holdings().snapshots()).hasSize(left);
  }

  @Test
  void storeThatCannotOverwrite_causesAWarning_andStopsNoBackup(@TempDir Path directory)
      throws IOException {
    Path root = Files.createDirectory(directory.resolve("store"));
    ObjectStore real = ObjectStore.at(root.toString(), Map.of());
    AtomicBoolean appendOnly = new AtomicBoolean(true);
    ObjectStore store =
        (ObjectStore)
            Proxy.newProxyInstance(
                ObjectStore.class.getClassLoader(),
                new Class<?>[] {ObjectStore.class},
                (proxy, method, arguments) -> {
                  if (appendOnly.get()
                      && method.getName().equals("put")
                      && Files.exists(root.resolve((String) arguments[0]))) {
                    throw new IOException("access denied");
                  }
                  return method.invoke(real, arguments);
                });
    Archive archive = new Archive(store, Packing.PLAIN);
    StoreOwner owner =
        new StoreOwner(
            new StoreConfig(
                archive,
                Duration.ofHours(6),
                Duration.ofSeconds(10),
                Duration.ofHours(6),
                KeepPolicy.parse(KeepPolicy.DEFAULT)),
            new SinkBook(directory.resolve("sinks"), "test"));
    owner.claim("h");

    owner.shipped("h", 5);
    assertThat(owner.warnings())
        .singleElement()
        .asString()
        .contains("access denied", "h/head.json");

    appendOnly.set(false);
    owner.shipped("h", 5);
    assertThat(owner.warnings()).isEmpty();
    assertThat(archive.head("h").orElseThrow().position()).isEqualTo(5);
  }
}
