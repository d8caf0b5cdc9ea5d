package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.snapshot.OfferedCopy;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.FirstContent;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.apply.merge.MergeCounts;
import dev.marmot.sqlite.apply.merge.MergeSource;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does to this node's file what the first comparison decides. Confined to the thread of the first
 * start, {@link #handlers} and {@link #state} excepted.
 */
public final class FirstRows implements FirstStart.Merger, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(FirstRows.class);

  private final NodeConfig config;
  private final SqliteReplicaStore store;
  private final Replicator replicator;
  private final Path scratch;
  private final OfferedCopy offered;
  private volatile boolean refusing;

  public FirstRows(
      NodeConfig config, NodeDirectory directory, SqliteReplicaStore store, Replicator replicator) {
    this.config = config;
    this.store = store;
    this.replicator = replicator;
    this.scratch = directory.snapshots().resolve("merge");
    this.offered = new OfferedCopy(config.self().value());
    this.refusing = store.merging().refusesWrites();
  }

  /** What this node answers to the node that merges. */
  public Map<String, PeerHandler> handlers() {
    return offered.handlers();
  }

  /** Why the application cannot write; empty if it can. */
  public Optional<String> state() {
    return refusing
        ? Optional.of("the application's writes fail on this node until it has the merged rows")
        : Optional.empty();
  }

  @Override
  public void offer() throws IOException {
    close();
    refusing = true;
    try {
      Path copy = PrivateFiles.create(Files.createDirectories(scratch).resolve("own.db"));
      store.merging().copyTo(copy);
      store.sync();
      offered.offer(copy);
    } catch (IOException | RuntimeException e) {
      withdraw();
      throw e;
    }
  }

  @Override
  public void withdraw() throws IOException {
    if (refusing) {
      close();
      allowWrites();
    }
  }

  private void allowWrites() {
    store.merging().allowWrites();
    refusing = false;
  }

  @Override
  public void merge(RaftNode raft, Comparison.Merging plan)
      throws IOException, InterruptedException {
    try {
      List<MergeSource> sources = new ArrayList<>();
      for (Map.Entry<Integer, Set<String>> source : plan.equalTables().entrySet()) {
        int node = source.getKey();
        Path directory = Files.createDirectories(scratch).resolve("node-" + node);
        PrivateFiles.directory(directory);
        sources.add(
            new MergeSource(
                node, OfferedCopy.fetch(raft.to(new NodeId(node)), directory), source.getValue()));
      }
      log.atInfo()
          .addKeyValue("copy", Adoption.keepAside(config.database(), Instant.now()))
          .log("merging the files of all nodes into this one");
      replicator.mirror().discard();
      for (MergeCounts counts : FirstContents.merge(store, sources, plan.content())) {
        (counts.logged() > 0 ? log.atWarn() : log.atInfo())
            .addKeyValue("node", counts.node())
            .addKeyValue("written", counts.written())
            .addKeyValue("conflicts", counts.logged())
            .log(
                counts.logged() > 0
                    ? "file merged; see `marmot conflicts` for the rows that were not taken"
                    : "file merged");
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  /**
   * Notes in the file what the nodes agreed on. Call before the replicator starts.
   *
   * @param take whether the file's rows give way to those of another node
   */
  public void keep(FirstContent agreed, boolean take) throws IOException {
    boolean merged = take && agreed.getMergedInto() != 0;
    if (!merged) {
      withdraw();
    }
    close();
    if (take) {
      Path kept = Adoption.keepAside(config.database(), Instant.now());
      log.atWarn()
          .addKeyValue("copy", kept)
          .log(
              merged
                  ? "replacing the file's rows with the merged rows"
                  : "replacing the file's rows with those of another node");
      if (merged) {
        store.merging().forgetChanges();
      }
      replicator.mirror().discard();
      store.requireInstall();
      replicator.doubtRows();
    }
    FirstContents.write(store, agreed);
  }

  /**
   * Lets the application write once the merged rows are installed; before, nothing is applied. Call
   * after the replicator has started.
   */
  public void allowWritesLater(Consumer<Throwable> failed) {
    if (refusing) {
      var unused =
          replicator
              .reached(0)
              .thenCompose(position -> replicator.between(this::allowWrites))
              .whenComplete(
                  (done, failure) -> {
                    if (failure != null) {
                      failed.accept(Failures.root(failure));
                    }
                  });
    }
  }

  /** Deletes the copies. */
  @Override
  public void close() throws IOException {
    offered.close();
    FileTrees.delete(scratch);
  }
}
