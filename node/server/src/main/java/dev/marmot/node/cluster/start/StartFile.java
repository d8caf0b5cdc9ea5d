package dev.marmot.node.cluster.start;

import dev.marmot.node.backup.restore.FromStore;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.sqlite.apply.backup.BackupSettings;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.content.InitialContent;
import dev.marmot.sqlite.machine.store.Placeholder;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.machine.store.SureRules;
import dev.marmot.sqlite.machine.store.Unsupported;
import dev.marmot.sqlite.schema.VersionPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The database during a start: downloads it if it is missing, and opens it. Confined to the
 * starting thread.
 */
final class StartFile implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StartFile.class);

  private final NodeConfig config;
  private final NodeDirectory directory;
  private final Consumer<String> progress;
  private final StoreOptions options;
  private final Placeholder placeholder;
  private @Nullable InitialContent reading;

  StartFile(NodeConfig config, NodeDirectory directory, Consumer<String> progress) {
    this.config = config;
    this.directory = directory;
    this.progress = progress;
    this.options = FileOptions.of(config, directory);
    this.placeholder = NodeDirectory.placeholder(directory.path(), config.database());
  }

  /** Gets the missing file from the snapshot store, which only a newcomer may, or from a member. */
  void download(boolean newcomer, List<Address> others) throws IOException {
    if (!(newcomer && new FromStore(config, progress).bring(others, directory.snapshots()))) {
      (newcomer ? log.atInfo() : log.atWarn())
          .addKeyValue("database", config.database())
          .log("no database file: downloading a snapshot");
      new Introduction(config).bring(others, directory.snapshots(), placeholder, progress);
    }
  }

  /** Opens the file, which a newcomer may have copied from somewhere. */
  SqliteReplicaStore open(boolean newcomer, boolean adopts) throws IOException {
    progress.accept("opening the file");
    Path holder = placeholder.prepare();
    InitialContent content =
        new InitialContent(
            holder,
            config.replication().excluded(),
            table -> progress.accept("reading the file for the first comparison: " + table));
    reading = content;
    boolean known = Adoption.isReplicated(holder);
    VersionPolicy.choose(holder, config.replication().versionDependent());

    if (!known && !newcomer && !adopts) {
      refuseUnsupported(holder);
      BackupSettings restored = BackupSettings.of(holder);
      firstPolicy(holder, restored).saveAsFirst(holder);
      FileOptions.firstSettings(config, restored).saveAsFirst(holder);
      if (restored.options().containsKey("writers") && !config.options().containsKey("writers")) {
        log.warn(
            "the backup's cluster had one primary, and in this one all nodes write; `marmot writers primary` changes that");
      }
    }
    SqliteReplicaStore store =
        SqliteReplicaStore.open(placeholder, holder, options, newcomer ? () -> {} : content::begin);
    String self = Integer.toString(config.self().value());
    boolean foreign = store.meta("node").filter(node -> !node.equals(self)).isPresent();
    boolean neverAgreed = FirstContents.read(store).isPresent() && !FirstContents.bound(store);
    if (adopts || (newcomer && (foreign || !known || neverAgreed))) {
      store.close();
      Path kept = Adoption.keepAside(config.database(), Instant.now());
      log.atWarn().addKeyValue("copy", kept).log("replacing the file's rows with the cluster's");
      boolean renewed = Adoption.adopt(holder);
      store = SqliteReplicaStore.open(placeholder, holder, options, () -> {});
      if (!renewed) {
        store.requireInstall();
      }
    }
    directory.reset(Optional.empty());
    return store;
  }

  /** Only for a node from {@code init}. The files of several founders could suggest other rules. */
  private MergePolicy firstPolicy(Path file, BackupSettings restored) {
    return config.options().containsKey(StateDirectory.OPTION)
            && config.raft().members().size() <= 1
        ? restored.with(SureRules.of(file, options.excluded())).policy()
        : restored.policy();
  }

  /** Writes to such a table would stay on this node. */
  private void refuseUnsupported(Path file) throws IOException {
    List<String> tables =
        Unsupported.in(file, options.excluded()).stream()
            .map(it -> "table %s: %s".formatted(it.table(), it.reason()))
            .toList();
    if (!tables.isEmpty()) {
      throw new IOException(
          "cannot replicate %s. To keep a table on each node instead, name it in --exclude"
              .formatted(String.join(". Nor ", tables)));
    }
  }

  /** What the opened file held when its changes began to be logged. */
  InitialContent content() {
    return Objects.requireNonNull(reading);
  }

  @Override
  public void close() {
    if (reading != null) {
      reading.close();
    }
  }
}
