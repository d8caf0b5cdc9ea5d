package dev.marmot.node.backup.feed;

import dev.marmot.directory.DirectoryReplica;
import dev.marmot.node.backup.save.BackupSource;
import dev.marmot.node.backup.save.SnapshotSaver;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.SaveSnapshotReply;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.proto.v1.SinksReply;
import dev.marmot.raft.RaftNode;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/** The backups and the snapshot store of a node with {@code --data-dir}. Thread-safe. */
public final class DirectoryArchive implements AutoCloseable {
  private final LongWork work = new LongWork();
  private final RetainedChanges cuts;
  private final SnapshotSaver saver;
  private final Optional<Archivist> archivist;
  private final Duties duties;

  public DirectoryArchive(
      NodeConfig config,
      DirectoryReplica replica,
      BackupSource backups,
      RaftNode raft,
      TurnDealer dealer) {
    this.cuts = new CutSource(config, dealer.book(), replica);
    this.saver = new SnapshotSaver(config.self().toString(), backups, work);
    this.archivist =
        config.feed().store().map(store -> new Archivist(cuts, store, saver, dealer.clocks()));
    this.duties =
        new Duties(
            cuts,
            raft,
            archivist,
            sink -> {
              throw new IllegalStateException("sinks need --db-path");
            });
  }

  /** Call once the Raft logs are open. */
  public void start() {
    if (archivist.isPresent()) {
      duties.start();
    }
  }

  public LongWork work() {
    return work;
  }

  /** Saves a snapshot in a file, or in the store. */
  public CompletionStage<SaveSnapshotReply> save(SaveSnapshotRequest request) {
    return Archivist.saveAnywhere(request, saver, archivist);
  }

  /** Of the newest backup that this node has saved, or seen in the store; 0 for none. */
  public long backupMillis() {
    return Math.max(saver.savedMillis(), archivist.map(Archivist::snapshotMillis).orElse(0L));
  }

  /** How far the store is. */
  public SinksReply status() {
    return SinksHandler.show(cuts, duties);
  }

  public Stream<String> warnings() {
    return Stream.concat(
        archivist.stream().flatMap(Archivist::warnings),
        status().getSinksList().stream()
            .filter(store -> !store.getError().isEmpty())
            .map(store -> "the snapshot store is not receiving changes; see marmot feed status"));
  }

  @Override
  public void close() {
    try (saver) {
      duties.close();
    }
  }
}
