package dev.marmot.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import dev.marmot.raft.Audience;
import dev.marmot.raft.Floor;
import dev.marmot.raft.FreePorts;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.LogStatus;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.Retention;
import dev.marmot.raft.Trust;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.raft.ratis.disk.RaftNames;
import dev.marmot.shaded.ratis.protocol.RaftPeer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Nodes in this JVM with real logs on disk, on loopback. Confined to the test thread. */
final class TestCluster implements AutoCloseable {
  static final Duration STUCK_LIMIT = Duration.ofSeconds(1);
  static final Duration PATIENCE = Duration.ofSeconds(60);

  private volatile String name = "test";

  private final Path directory;
  private final int shards;
  private final String host;
  private final Map<NodeId, String> directories = new ConcurrentHashMap<>();
  private final List<Member> members = new ArrayList<>();
  private final Map<NodeId, Integer> ports = new ConcurrentHashMap<>();
  private final Map<NodeId, RatisNode> nodes = new TreeMap<>();
  private final Map<NodeId, Recorder> recorders = new ConcurrentHashMap<>();
  private Retention retention = Retention.DEFAULT;
  private Duration proposalLimit = Duration.ofSeconds(5);
  final List<Throwable> failures = new CopyOnWriteArrayList<>();

  /** An entry that a listener got. */
  record Seen(LogPosition position, String text) {}

  /** Writes down what is handed over. */
  record Recorder(
      Map<LogId, List<Seen>> seen,
      Map<LogId, List<Floor>> skips,
      Map<LogId, List<Floor>> asked,
      CompletableFuture<Boolean> caughtUp,
      long appliedAtStart)
      implements OrderedLogs.Listener {
    Recorder() {
      this(-1);
    }

    Recorder(long applied) {
      this(
          new ConcurrentHashMap<>(),
          new ConcurrentHashMap<>(),
          new ConcurrentHashMap<>(),
          new CompletableFuture<>(),
          applied);
    }

    @Override
    public void committed(LogId log, LogPosition position, ByteString entry) {
      String text = entry.size() > 100 ? "large" : entry.toStringUtf8();
      if (text.equals("poison")) {
        throw new IllegalStateException("poisoned");
      }
      seen.computeIfAbsent(log, none -> new CopyOnWriteArrayList<>()).add(new Seen(position, text));
    }

    @Override
    public CompletionStage<Floor> behind(LogId log, Floor floor) {
      asked.computeIfAbsent(log, none -> new CopyOnWriteArrayList<>()).add(floor);
      return caughtUp.thenApply(ahead -> ahead ? floor.beforeState() : floor);
    }

    @Override
    public void skipped(LogId log, Floor floor) {
      skips.computeIfAbsent(log, none -> new CopyOnWriteArrayList<>()).add(floor);
    }
  }

  /** A listener whose records nobody reads. */
  static OrderedLogs.Listener recorder() {
    return new Recorder();
  }

  TestCluster(Path directory, int shards) throws IOException {
    this(directory, shards, "127.0.0.1");
  }

  TestCluster(Path directory, int shards, String host) throws IOException {
    this(directory, shards, host, 3);
  }

  TestCluster(Path directory, int shards, String host, int founders) throws IOException {
    this.directory = directory;
    this.shards = shards;
    this.host = host;
    for (int port : FreePorts.next(founders)) {
      members.add(new Member(new NodeId(members.size() + 1), host, port));
    }
  }

  /** Nodes that start from now on belong to another cluster. */
  void rename(String other) {
    name = other;
  }

  /** A node has another directory at its next start. */
  void directoryOf(int id, String other) {
    directories.put(new NodeId(id), other);
  }

  /** A node listens at another port than the one at which others call it. */
  void listen(int id, int port) {
    ports.put(new NodeId(id), port);
  }

  /** A node has another address at its next start. */
  void move(int id) throws IOException {
    members.set(id - 1, new Member(new NodeId(id), host, FreePorts.next()));
  }

  RaftOptions options(int id) {
    Member self = members.get(id - 1);
    PeerHandler echo =
        request ->
            CompletableFuture.completedFuture(
                ByteString.copyFromUtf8(self.id() + " got ").concat(request));
    PeerHandler silence = request -> new CompletableFuture<>();
    return new RaftOptions(
        name,
        self.id(),
        members,
        host,
        ports.getOrDefault(self.id(), self.port()),
        directory.resolve(directories.getOrDefault(self.id(), self.id().toString())),
        shards,
        Map.of("echo", echo.to(Audience.ANYBODY), "silence", silence),
        () -> retention,
        false,
        Trust.NONE,
        false);
  }

  void start(int... ids) throws IOException {
    for (int id : ids) {
      start(options(id));
    }
  }

  /** Starts a node that waits to be added, knowing only whom is given and where it is reached. */
  void startJoining(int id, int seed) throws IOException {
    if (members.size() < id) {
      members.add(new Member(new NodeId(id), host, FreePorts.next()));
    }
    RaftOptions all = options(id);
    RaftOptions some =
        new RaftOptions(
            all.cluster(),
            all.self(),
            List.of(member(id), member(seed)),
            all.bindHost(),
            all.bindPort(),
            all.directory(),
            all.shards(),
            all.handlers(),
            all.retention(),
            true,
            all.trust(),
            all.largeEntries());
    start(some);
  }

  /** A node that knows only itself, at a port of its own. */
  RaftOptions alone(int id, int port) {
    RaftOptions all = options(id);
    return new RaftOptions(
        all.cluster(),
        all.self(),
        List.of(new Member(all.self(), host, port)),
        all.bindHost(),
        port,
        all.directory(),
        all.shards(),
        all.handlers(),
        all.retention(),
        false,
        all.trust(),
        all.largeEntries());
  }

  /** Where Raft of a node believes to reach the members of a log. */
  List<String> addresses(int id, LogId log) {
    return ratisNode(id).copies().division(log).orElseThrow().getRaftConf().getAllPeers().stream()
        .map(RaftPeer::getAddress)
        .toList();
  }

  void start(RaftOptions options) throws IOException {
    start(options, Set.of());
  }

  void start(RaftOptions options, Set<NodeId> witnesses) throws IOException {
    List<Seen> before = seen(options.self().value(), LogId.ORDER);
    Recorder recorder =
        new Recorder(before.isEmpty() ? -1 : before.get(before.size() - 1).position().index());
    recorders.put(options.self(), recorder);
    RatisNode node =
        new RatisNode(
            options,
            recorder,
            failure -> failures.add(failure),
            new RatisNode.Limits(proposalLimit, STUCK_LIMIT));
    node.start(witnesses);
    nodes.put(options.self(), node);
  }

  /** The directory of a node is lost. A thread of Ratis may still be writing its last file. */
  void lose(int id) {
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsInstanceOf(IOException.class)
        .untilAsserted(() -> FileTrees.delete(directory.resolve("n" + id)));
  }

  /** A newcomer that died on its way keeps a log's leader busy for {@code stagingTimeout}, 60 s. */
  void join(int at, int id) {
    node(at).add(member(id), true).toCompletableFuture().orTimeout(100, TimeUnit.SECONDS).join();
  }

  void stop(int id) {
    node(id).close();
    nodes.remove(new NodeId(id));
  }

  RaftNode node(int id) {
    return ratisNode(id);
  }

  RatisNode ratisNode(int id) {
    RatisNode node = nodes.get(new NodeId(id));
    if (node == null) {
      throw new IllegalStateException("n" + id + " is not running");
    }
    return node;
  }

  /** All founders in the words of Ratis. */
  List<RaftPeer> peers() {
    return members.stream().map(RaftNames::founder).toList();
  }

  Member member(int id) {
    return members.get(id - 1);
  }

  List<Seen> seen(int id, LogId log) {
    return List.copyOf(recorder(id).seen().getOrDefault(log, List.of()));
  }

  Recorder recorder(int id) {
    return recorders.computeIfAbsent(new NodeId(id), none -> new Recorder());
  }

  /** For nodes that start from now on. */
  void retain(long entries, long bytes) {
    retention = new Retention(entries, bytes);
  }

  /** How long nodes that start from now on wait until a proposal is decided. */
  void limitProposals(Duration limit) {
    proposalLimit = limit;
  }

  /** Waits until all running nodes agree on a running leader of each log, and returns them. */
  @CanIgnoreReturnValue
  Map<LogId, NodeId> awaitLeaders() {
    return await()
        .atMost(PATIENCE)
        .pollInterval(10, TimeUnit.MILLISECONDS)
        .until(
            () -> nodes.values().stream().map(TestCluster::leaders).distinct().toList(),
            views ->
                views.size() == 1
                    && IntStream.rangeClosed(0, shards)
                        .mapToObj(LogId::new)
                        .allMatch(views.get(0)::containsKey)
                    && nodes.keySet().containsAll(views.get(0).values()))
        .get(0);
  }

  /** Waits until the balancer has done its work: leaders stay from now on. */
  void awaitSettled() {
    await()
        .atMost(PATIENCE)
        .until(() -> nodes.values().stream().anyMatch(RatisNode::leadersSettled));
    awaitLeaders();
  }

  static Map<LogId, NodeId> leaders(RaftNode node) {
    Map<LogId, NodeId> leaders = new TreeMap<>();
    for (LogStatus status : node.status()) {
      status.leader().ifPresent(leader -> leaders.put(status.log(), leader));
    }
    return leaders;
  }

  int leader(LogId log) {
    NodeId leader = awaitLeaders().get(log);
    if (leader == null) {
      throw new AssertionError("there is no " + log);
    }
    return leader.value();
  }

  /** A running node that does not lead the log. */
  int follower(LogId log) {
    int leader = leader(log);
    return nodes.keySet().stream()
        .map(NodeId::value)
        .filter(id -> id != leader)
        .findFirst()
        .orElseThrow();
  }

  LogPosition propose(int id, LogId log, String text) {
    return node(id).propose(log, ByteString.copyFromUtf8(text)).toCompletableFuture().join();
  }

  void awaitSeen(int id, LogId log, String... texts) {
    await()
        .atMost(PATIENCE)
        .pollInterval(10, TimeUnit.MILLISECONDS)
        .untilAsserted(
            () -> assertThat(seen(id, log)).extracting(Seen::text).containsExactly(texts));
  }

  @Override
  public void close() {
    nodes.values().parallelStream().forEach(RaftNode::close);
    nodes.clear();
  }
}
