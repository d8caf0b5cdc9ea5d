package dev.marmot.node.cluster.start;

import dev.marmot.directory.RestoreTarget;
import dev.marmot.directory.StoppedDirectory;
import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.Address;
import dev.marmot.node.replication.order.Completeness;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.LogId;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.Trust;
import dev.marmot.raft.ratis.disk.ForcedCluster;
import dev.marmot.raft.ratis.disk.ForcedCluster.Survived;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.DatabaseLock;
import dev.marmot.sqlite.file.db.Ownership;
import dev.marmot.sqlite.file.db.SqliteVersion;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.machine.store.StoppedReplica;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Makes a cluster of one out of a node whose cluster has lost its majority for good. The node must
 * be stopped. Confined to one thread.
 *
 * <p>May be asked again after a break: the id of the new cluster is written down before anything is
 * changed, and the SQLite file, without which the node does not start, comes last.
 */
public final class ForcedRecovery implements AutoCloseable {
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private final Path database;
  private final SurvivingData data;
  private final NodeDirectory directory;
  private final NodeIdentity identity;
  private final ForcedCluster logs;

  private ForcedRecovery(Path path, Path database, boolean readOnly) throws IOException {
    this.database = database;
    try {
      NodeIdentity stored = NodeDirectory.readOnly(path).identity().orElseThrow();
      if (!readOnly
          && (stored.getFormat() != PeerIdentity.FORMAT || stored.getUpgradingFrom() != 0)) {
        throw new IOException("cannot recover from " + path + ": " + StoppedReplica.OTHER_FORMAT);
      }
      boolean files = stored.getDirectory();
      Optional<StoppedReplica> found = files ? Optional.empty() : lockAndRead(path, readOnly);
      this.directory = part(readOnly ? NodeDirectory.readOnly(path) : NodeDirectory.open(path));
      this.identity = before(directory);
      Path raft = directory.raftLogs();
      this.logs =
          part(
              readOnly
                  ? ForcedCluster.readOnly(raft, identity.getCluster(), directory.recovering())
                  : ForcedCluster.open(raft, identity.getCluster(), directory.recovering()));
      SqliteVersion.check(); // loads the library as the rest of Marmot does
      this.data = files ? new SurvivingData.Directory(new StoppedDirectory(path)) : check(found);
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private Optional<StoppedReplica> lockAndRead(Path path, boolean readOnly) throws IOException {
    Ownership.check(database);
    part(readOnly ? DatabaseLock.share(database) : DatabaseLock.take(database, "marmot recover"));

    return StoppedReplica.read(NodeDirectory.placeholder(path, database).holder());
  }

  /**
   * What is here, and what is not. Immutable.
   *
   * @param formerMembers all of them, this node included
   * @param position order log index at which the file stands
   * @param pending changes in the file that the order log does not have
   * @param kept last index of the order log that can be kept
   * @param givenUp change sets behind that, whose rows only the lost nodes had
   * @param incomplete some files of a directory that this node was still copying
   */
  public record Findings(
      NodeId self,
      String cluster,
      List<Member> formerMembers,
      List<Survived> logs,
      long position,
      long pending,
      long kept,
      int givenUp,
      List<String> incomplete) {
    public Findings {
      formerMembers = List.copyOf(formerMembers);
      logs = List.copyOf(logs);
    }
  }

  /**
   * Finds what a recovery of a stopped node would keep. Creates and changes no file.
   *
   * @param directory {@code <raft-path>/node-<id>}
   * @throws IOException when there is none, it runs, or file and directory do not belong together
   */
  public static Findings preview(Path directory, Path database) throws IOException {
    if (!Files.isRegularFile(directory.resolve("identity"))) {
      throw new IOException(
          "cannot recover from %s: there is no node; give the raft-path of the survivor"
              .formatted(directory));
    }
    NodeIdentity identity = NodeDirectory.readOnly(directory).identity().orElseThrow();
    if (identity.getWitness()) {
      throw new IOException(
          "cannot recover from %s: it belongs to a witness, which has no rows; start it with a surviving server, or recover on that server"
              .formatted(directory));
    }
    if (identity.getDirectory()
        ? RestoreTarget.isEmpty(database)
        : !Files.isRegularFile(database)) {
      throw new IOException(
          "cannot recover from %s: the file %s is lost, and the raft logs hold only the newest"
                  .formatted(directory, database)
              + " changes; recover on another survivor, or restore a backup");
    }
    try (ForcedRecovery recovery = new ForcedRecovery(directory, database, true)) {
      return recovery.look();
    }
  }

  /**
   * Recovers a node that {@link #preview} accepts.
   *
   * @return id of the new cluster
   * @throws IOException also when another node of the cluster answers
   */
  public static String run(Path directory, Path database) throws IOException {
    try (ForcedRecovery recovery = new ForcedRecovery(directory, database, false)) {
      return recovery.found(recovery.look());
    }
  }

  /** What the node was before a recovery that may have broken off. */
  private static NodeIdentity before(NodeDirectory directory) throws IOException {
    NodeIdentity stored = directory.identity().orElseThrow();
    boolean begun = directory.recovering().filter(stored.getCluster()::equals).isPresent();
    if (!begun) {
      return stored;
    }
    List<String> former = new ArrayList<>(stored.getFormerList());
    String cluster = former.remove(former.size() - 1);
    return stored.toBuilder().setCluster(cluster).clearFormer().addAllFormer(former).build();
  }

  private SurvivingData check(Optional<StoppedReplica> found) throws IOException {
    String cannot = "cannot recover node %d: ".formatted(identity.getNodeId());
    List<String> clusters = new ArrayList<>(identity.getFormerList());
    clusters.add(identity.getCluster());
    directory.recovering().ifPresent(clusters::add);
    if (found.isEmpty()
        || found.get().state().file() != identity.getFile()
        || found.get().cluster().filter(clusters::contains).isEmpty()) {
      throw new IOException(
          cannot
              + "%s is not the file that directory %s belongs to; put the right one back"
                  .formatted(database, directory.path()));
    }
    StoreOptions options =
        StoreOptions.defaults("n" + identity.getNodeId())
            .withStaging(directory.snapshots())
            .withValueFiles(directory.values());
    return new SurvivingData.Database(
        found.get(),
        new Completeness(found.get().state()),
        () ->
            SqliteReplicaStore.open(
                NodeDirectory.placeholder(directory.path(), database).holder(), options));
  }

  private Findings look() throws IOException {
    List<Survived> survived = logs.survived();
    long begin = survived.stream().mapToLong(log -> log.floor().position()).max().orElse(-1);
    if (data.isUnusable() || data.position() < begin) {
      throw new IOException(
          "cannot recover node %d: %s is at position %d and waits for a snapshot of position %d or later, which only a lost node could give; recover on another survivor, or restore a backup"
              .formatted(identity.getNodeId(), database, data.position(), begin));
    }
    for (Survived log : survived) {
      if (!log.log().isOrderLog()) {
        logs.read(log.log(), data);
      }
    }
    logs.read(LogId.ORDER, data);
    SurvivingData.Extent extent = data.extent();
    return new Findings(
        new NodeId(identity.getNodeId()),
        identity.getClusterName() + " " + identity.getCluster(),
        logs.members(),
        survived,
        data.position(),
        extent.pending(),
        extent.lastWhole().orElse(survived.get(0).last()),
        extent.givenUp(),
        extent.incomplete());
  }

  private String found(Findings findings) throws IOException {
    Member self = self(findings);
    checkAlone(findings);
    String cluster = directory.recovering().orElseGet(() -> UUID.randomUUID().toString());
    directory.recovering(Optional.of(cluster));
    logs.found(cluster, self, findings.kept());
    directory.identity(Identities.alone(identity, cluster, Identities.address(self)));
    directory.recovering(Optional.empty());
    data.rename(cluster);
    return cluster;
  }

  private Member self(Findings findings) throws IOException {
    return findings.formerMembers().stream()
        .filter(member -> member.id().equals(findings.self()))
        .findFirst()
        .orElseThrow(
            () ->
                new IOException(
                    "cannot recover %s: it is not a member of its cluster"
                        .formatted(findings.self())));
  }

  /**
   * Fails if a node of the same cluster answers at one of these addresses. This one may be running.
   */
  public static void checkAlone(NodeId self, Path directory, List<Address> servers)
      throws IOException {
    String cluster = NodeDirectory.readOnly(directory).identity().orElseThrow().getCluster();
    for (Address server : servers) {
      if (new Introduction(self, Trust.NONE).answers(server, cluster)) {
        throw new IOException(
            "cannot recover %s: the node at %s is running; a cluster with a running majority needs no recovery; otherwise stop it, and recover on the node with the highest position"
                .formatted(self, server));
      }
    }
  }

  private void checkAlone(Findings findings) throws IOException {
    for (Member member : findings.formerMembers()) {
      if (!member.id().equals(findings.self())
          && new Introduction(findings.self(), Trust.NONE)
              .answers(new Address(member.host(), member.port()), identity.getCluster())) {
        throw new IOException(
            ("cannot recover %s: %s at %s is running; a cluster with a running majority needs no"
                        + " recovery; otherwise")
                    .formatted(findings.self(), member.id(), member.address())
                + " stop it, and recover on the node with the highest position");
      }
    }
  }

  private <T extends AutoCloseable> T part(T opened) {
    parts.push(opened);
    return opened;
  }

  @Override
  public void close() throws IOException {
    while (!parts.isEmpty()) {
      try {
        parts.pop().close();
      } catch (IOException | RuntimeException e) {
        throw e;
      } catch (Exception e) {
        throw new IOException(e);
      }
    }
  }
}
