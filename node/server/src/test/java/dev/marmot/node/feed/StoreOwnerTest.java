package dev.marmot.node.feed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.archive.Archive;
import dev.marmot.node.archive.KeepPolicy;
import dev.marmot.node.archive.ObjectStore;
import dev.marmot.node.archive.Packing;
import dev.marmot.node.config.StoreConfig;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a cluster writes to its store beside the backups. */
final class StoreOwnerTest {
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
