package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.identity.StartCheck;
import dev.marmot.node.cluster.identity.StartCheck.FileFacts;
import dev.marmot.node.cluster.mirror.NodeMirror;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.replication.order.EpochCounter;
import dev.marmot.node.replication.order.KnownLives;
import dev.marmot.node.replication.order.OlderCopyCheck;
import dev.marmot.node.replication.order.StartNumber;
import dev.marmot.proto.v1.DescribeReply;
import dev.marmot.proto.v1.FirstContent;
import dev.marmot.proto.v1.KnownLife;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.ratis.RatisNode;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.file.content.InitialContent;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings options, directory, SQLite file and cluster together before anything runs: who this node
 * is, whether its file is the one that belongs to its raft logs, and where the rows come from when
 * it is not. Confined to the starting thread.
 */
public final class Startup {
  private static final Logger log = LoggerFactory.getLogger(Startup.class);

  private final NodeConfig config;
  private final NodeDirectory directory;

  private final Consumer<String> progress;
  private final Enrollment enrollment;

  /**
   * @param progress told what the start is doing
   */
  public Startup(NodeConfig config, NodeDirectory directory, Consumer<String> progress) {
    this.config = config;
    this.directory = directory;
    this.progress = progress;
    this.enrollment = new Enrollment(config, directory, progress);
  }

  /**
   * What the start found out.
   *
   * @param members everybody who is known, this node included
   * @param joining whether this node has to be made a member first
   * @param rowsInDoubt whether the rows of the file come from elsewhere
   * @param applied the position that the file has reached by this node's own order log; -1 if its
   *     rows come from another node
   * @param content what the nodes of a new cluster compare, with the identity
   */
  public record Prepared(
      NodeIdentity identity,
      SqliteReplicaStore store,
      List<Member> members,
      boolean joining,
      boolean rowsInDoubt,
      long applied,
      FirstContent content,
      EpochCounter epochs) {}

  /** Opens the file; throws, with a message for the operator, when something does not fit. */
  public Prepared prepare() throws IOException {
    try (StartFile file = new StartFile(config, directory, progress)) {
      return prepare(file);
    }
  }

  private Prepared prepare(StartFile file) throws IOException {
    Enrollment.Enrolled found = enrollment.find();
    Optional<NodeIdentity> stored = found.stored();
    Optional<DescribeReply> cluster = found.cluster();
    NodeIdentity wanted = found.wanted();
    List<Member> members = found.members();
    // A start that ended before its raft logs were opened has left an identity, and no member.
    boolean newcomer =
        cluster.isPresent() && (stored.isEmpty() || RatisNode.name(directory.raftLogs()).isEmpty());
    boolean fileLost = !Files.exists(config.database()) && (newcomer || stored.isPresent());
    if (fileLost) {
      file.download(newcomer, enrollment.others(members));
    }
    if (newcomer) {
      // Of a former life under this id only the cluster knows.
      directory.epochsAfter(newestEpoch(cluster.get().getKnown()));
    }
    EpochCounter epochs = directory.epochCounter();
    boolean adopts = config.raft().adopt() || directory.reset().isPresent();
    SqliteReplicaStore store = file.open(newcomer, adopts && !fileLost);
    try {
      boolean trusted = fileLost || newcomer || adopts;
      identify(store, wanted, trusted, stored);
      if (newcomer) {
        refuse(check(store, epochs).proof(KnownLives.last(cluster.get().getKnown())));
      } else {
        checkKnown(store, epochs, wanted.getCluster(), members);
      }
      StartNumber start = begin(store, wanted, stored);
      boolean inDoubt = store.facts().mustInstall();
      NodeIdentity identity =
          wanted.toBuilder().setFile(store.state().file()).setStart(start.number()).build();
      boolean alone = members.size() == 1;
      FirstContent noted =
          content(store, alone || fileLost || cluster.isPresent() || inDoubt, file.content());
      // Who comes late has the schema with which the cluster began, and gets what followed.
      FirstContent content =
          noted.getAgreed()
              ? noted
              : noted.toBuilder().setSchema(store.schema().declared()).build();
      if (!inDoubt) {
        makeFirstMirror(store, identity, file.content());
      }
      return new Prepared(
          identity,
          store,
          members,
          cluster.isPresent(),
          inDoubt,
          trusted || inDoubt ? -1 : store.state().position(),
          content.toBuilder().setIdentity(identity).build(),
          epochs);
    } catch (IOException | RuntimeException e) {
      store.close();
      throw e;
    }
  }

  /**
   * Checks that options, directory and file belong together.
   *
   * @param trusted whether the file is new here, or its rows come from the cluster anyway
   */
  private void identify(
      SqliteReplicaStore store, NodeIdentity wanted, boolean trusted, Optional<NodeIdentity> stored)
      throws IOException {
    FileFacts facts =
        new FileFacts(
            config.database(),
            store.state().file(),
            store.meta("cluster"),
            store.meta("node"),
            store.state().position(),
            trusted || FirstContents.bound(store));
    NodeIdentity now = wanted.toBuilder().setFile(store.state().file()).build();
    Optional<NodeIdentity> before =
        trusted ? stored.map(id -> id.toBuilder().setFile(facts.file()).build()) : stored;
    refuse(StartCheck.refusal(now, directory.path(), before, trusted ? facts.placed() : facts));
    if (!trusted) {
      refuse(
          directory
              .starts()
              .refusal(
                  config.self().value(), config.database(), directory.path(), lastStart(store)));
    }
    if (stored.isPresent() && !facts.bound()) {
      reshape(stored.get(), now);
    }
  }

  /** Gives file and directory the number of this start, and writes down what is new. */
  private StartNumber begin(
      SqliteReplicaStore store, NodeIdentity wanted, Optional<NodeIdentity> stored)
      throws IOException {
    NodeIdentity now = wanted.toBuilder().setFile(store.state().file()).build();
    StartNumber begun = directory.begin(lastStart(store), start -> store.start(start.toString()));
    store.meta("cluster", now.getCluster());
    store.meta("node", Integer.toString(now.getNodeId()));
    if (stored.isEmpty() || !stored.get().equals(now)) {
      directory.identity(now);
    }
    return begun;
  }

  /** Logs of a cluster that never began, in which nothing was ever written, become those of now. */
  private void reshape(NodeIdentity before, NodeIdentity now) throws IOException {
    if (!before.getCluster().equals(now.getCluster()) || before.getShards() != now.getShards()) {
      log.atWarn()
          .addKeyValue("shards", now.getShards())
          .addKeyValue("members", now.getMembersList())
          .log("options changed before the first comparison");
      RatisNode.reshape(
          directory.raftLogs(), before.getCluster(), now.getCluster(), now.getShards());
    }
  }

  /** Later on, nothing would tell what the rows were that the application has changed by then. */
  private void makeFirstMirror(
      SqliteReplicaStore store, NodeIdentity identity, InitialContent content) throws IOException {
    if (store.state().position() < 0) {
      progress.accept("making the mirror");
      try {
        NodeMirror.files(config, identity.getCluster(), store).makeFirst(store, content);
      } catch (SqliteReplicationException e) {
        log.atInfo().addKeyValue("reason", e.getMessage()).log("the mirror is made later");
      }
    }
  }

  /**
   * What the first comparison needs; reads the whole file when changes begin to be logged now.
   *
   * @param nothingOwn whether the rows come from the cluster, or there is nobody to compare with
   */
  private FirstContent content(
      SqliteReplicaStore store, boolean nothingOwn, InitialContent reading) {
    Optional<FirstContent> noted = FirstContents.read(store);
    if (noted.isEmpty() && (nothingOwn || store.state().position() >= 0)) {
      if (store.state().position() < 0) {
        FirstContents.write(store, FirstContents.taken());
      }
      return FirstContents.taken();
    }
    FirstContent content = noted.orElseGet(() -> FirstContents.begin(reading, store));
    int seed = config.raft().seedFrom().map(NodeId::value).orElse(config.self().value());
    return content.getAgreed()
        ? content
        : content.toBuilder()
            .setSeed(seed == config.self().value() ? 0 : seed)
            .setMergeInto(config.raft().mergeInto().map(NodeId::value).orElse(0))
            .build();
  }

  private static Optional<StartNumber> lastStart(SqliteReplicaStore store) throws IOException {
    try {
      return store.start().map(StartNumber::parse);
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "cannot read the number of the last start in the file: %s; run `marmot cleanup` on it and"
                  .formatted(e.getMessage())
              + " join again",
          e);
    }
  }

  /** Asks whoever answers whether this node has lived on after what its disk knows. */
  private void checkKnown(
      SqliteReplicaStore store, EpochCounter epochs, String cluster, List<Member> members)
      throws IOException {
    Optional<String> name = RatisNode.name(directory.raftLogs());
    if (name.isEmpty()) {
      return;
    }
    int self = config.self().value();
    long lastStart = directory.starts().done().map(StartNumber::number).orElse(0L);
    KnownLives lives =
        new KnownLives(self, name.get(), store.state().file(), lastStart, check(store, epochs));
    progress.accept("checking this node's identity with the other nodes");
    for (KnownLife known :
        new Introduction(config).known(enrollment.others(members), cluster, self)) {
      refuse(lives.refusal(known));
    }
  }

  /** What the file can have sent, for all that it says itself. */
  private OlderCopyCheck check(SqliteReplicaStore store, EpochCounter epochs) {
    return new OlderCopyCheck(
        config.self().value(),
        store.state(),
        store.newestSeq(),
        store::mark,
        epochs.load(),
        epochs::hasOpened,
        epochs::isForeign);
  }

  private static void refuse(Optional<String> refusal) throws IOException {
    if (refusal.isPresent()) {
      throw new IOException(refusal.get());
    }
  }

  /** Above it are no epochs of a former life, for all that the member knows that was asked. */
  private static long newestEpoch(KnownLife known) {
    return known.getEpoch() == ReplicaState.REMOVED
        ? known.getLastEpoch()
        : Math.max(known.getEpoch(), known.getLastEpoch());
  }
}
