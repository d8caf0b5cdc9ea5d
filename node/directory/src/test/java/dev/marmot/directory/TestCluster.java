package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.NewTerm;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.PeerMethod;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Nodes with real files on simulated logs and a simulated clock, all on the test's thread. */
final class TestCluster implements AutoCloseable {
  final List<Node> nodes = new ArrayList<>();
  final MemoryLogs.Shared logs = new MemoryLogs.Shared();
  final Random chance;
  Set<DirectoryRule> leftOut = Set.of();
  List<String> excluded = List.of();
  int seed;
  long largeBytes = DirectoryOptions.LARGE_BYTES;
  Set<String> mapped = Set.of();
  Supplier<Runnable> pause = () -> () -> {};
  int pauses;
  long fetches;
  long stagings;
  int witnesses;

  /** Otherwise a missed write fails the test. */
  boolean plantsMisses;

  /** Runs before the primary reads any path. */
  Runnable onRead = () -> {};

  long term;
  private final Path folder;

  /** Each look at the clock advances it, so that time passes within a step too. */
  private long now;

  TestCluster(Path folder, int size, Random chance) throws IOException {
    this.folder = folder;
    this.chance = chance;
    while (nodes.size() < size) {
      add();
    }
  }

  /** A node that is not started yet. */
  Node add() throws IOException {
    Node node = new Node(nodes.size() + 1);
    nodes.add(node);
    return node;
  }

  Node node(int id) {
    return nodes.get(id - 1);
  }

  interface Action {
    void run() throws IOException;
  }

  final class Node implements DirectoryHost {
    final int id;
    final Path root;
    final Path home;
    final MemoryLogs copies = new MemoryLogs(logs);
    boolean applicationRuns;
    boolean allowsStaging = true;

    /** It takes no steps, so its calls stay unanswered. */
    boolean hangs;

    private final List<CompletableFuture<ByteString>> calls = new ArrayList<>();
    private @Nullable DirectoryReplica replica;

    private Node(int id) throws IOException {
      this.id = id;
      this.root = Files.createDirectories(folder.resolve("data" + id));
      this.home = folder.resolve("home" + id);
    }

    void start() throws IOException {
      copies.restart();
      replica =
          new DirectoryReplica(
              new DirectoryOptions(
                  id,
                  root,
                  home,
                  new Exclusions(excluded),
                  seed,
                  largeBytes,
                  () -> now += 3,
                  leftOut),
              () -> {});
      replica.start(this);
    }

    /** Nothing is sent or stored on the way, as when it is killed. */
    void stop() throws IOException {
      long missed = missedWrites();
      replica().close();
      replica = null;
      calls.forEach(call -> call.completeExceptionally(new IOException("it has stopped")));
      calls.clear();
      assertThat(plantsMisses ? 0 : missed)
          .as("damaged: the writes that node %d has missed", id)
          .isZero();
    }

    long missedWrites() {
      return view().totals().getMissedWrites();
    }

    /** Keeps this node from reading events meanwhile, as a garbage collection does. */
    void withLateEvents(Action action) throws IOException {
      try {
        Field watcher = DirectoryReplica.class.getDeclaredField("watcher");
        watcher.setAccessible(true);
        synchronized (((TreeWatcher) watcher.get(replica())).inotify()) {
          action.run();
        }
      } catch (ReflectiveOperationException e) {
        throw new LinkageError(e.getMessage(), e);
      }
    }

    boolean isUp() {
      return replica != null;
    }

    DirectoryReplica replica() {
      return Objects.requireNonNull(replica);
    }

    DirectoryView view() {
      return replica().view();
    }

    long readBytes() {
      return view().totals().getReadBytes();
    }

    long capturedBytes() {
      return view().totals().getCapturedBytes();
    }

    boolean isServing() {
      return isUp() && view().serving() && view().state().getTerm() == term;
    }

    boolean isCandidate() {
      return isUp() && view().caughtUp() && view().obstacle().isEmpty();
    }

    void catchUp(int log) {
      copies.catchUp(
          log,
          nodes.stream()
              .filter(other -> other.id != id && other.isUp())
              .map(other -> other.copies)
              .toList(),
          replica());
    }

    /** The files that it has set aside, as "path: text". */
    List<String> setAside() throws IOException {
      Path all = Files.createDirectories(home.resolve("set-aside"));
      List<String> found = new ArrayList<>();
      for (Path path : Listing.paths(all)) {
        if (Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS)) {
          found.add(
              path.subpath(all.getNameCount() + 1, path.getNameCount())
                  + ": "
                  + Files.readString(path, StandardCharsets.ISO_8859_1));
        }
      }
      return found;
    }

    @Override
    public OrderedLogs logs() {
      return copies;
    }

    @Override
    public List<Integer> otherServers() {
      return nodes.stream().map(other -> other.id).filter(other -> other != id).toList();
    }

    @Override
    public boolean isMajority(List<Integer> some) {
      return 2 * some.size() > nodes.size() + witnesses;
    }

    @Override
    public boolean allowsStaging() {
      return allowsStaging;
    }

    @Override
    public PeerMethod.Callee to(int other) {
      return (method, request, timeout) -> node(other).answer(method, request);
    }

    private CompletableFuture<ByteString> answer(String method, ByteString request) {
      if (!isUp()) {
        return CompletableFuture.failedFuture(new IOException("it is down"));
      }
      CompletableFuture<ByteString> call =
          Objects.requireNonNull(replica().handlers().get(method))
              .handle(request)
              .toCompletableFuture();
      calls.removeIf(CompletableFuture::isDone);
      calls.add(call);
      fetches += method.equals("directory-blocks") ? 1 : 0;
      stagings += method.equals("directory-stage") ? 1 : 0;
      return call;
    }

    @Override
    public boolean applicationRuns() {
      return applicationRuns;
    }

    @Override
    public Runnable pauseApplication() {
      pauses++;
      return pause.get();
    }

    @Override
    public Set<String> mappedPaths() {
      return mapped;
    }

    @Override
    public void beforeRead() {
      onRead.run();
    }

    @Override
    public boolean isEligible() {
      return true;
    }
  }

  void pass(long millis) {
    now += millis;
  }

  /** Commits a new term at once. The former primary's application has stopped by then. */
  void elect(Node primary) {
    nodes.forEach(node -> node.applicationRuns = false);
    NewTerm next = NewTerm.newBuilder().setNumber(++term).setPrimary(primary.id).build();
    logs.logs
        .get(0)
        .add(
            OrderLogEntry.newBuilder()
                .addItems(OrderItem.newBuilder().setTerm(next))
                .build()
                .toByteString());
  }

  /** Lets every running node take a step, without faults. */
  void round() {
    while (!logs.proposals.isEmpty()) {
      logs.decide(0, chance, false);
    }
    pass(110);
    List<Node> running = nodes.stream().filter(node -> node.isUp() && !node.hangs).toList();
    // All copies get the entries first. A node may compact them in its step, which would put
    // even their author behind the logs and depose it.
    running.forEach(node -> IntStream.rangeClosed(0, MemoryLogs.SHARDS).forEach(node::catchUp));
    for (Node node : running) {
      var unused = node.replica().step();
    }
  }

  void until(BooleanSupplier condition) {
    for (int rounds = 0; !condition.getAsBoolean(); rounds++) {
      assertThat(rounds)
          .as(() -> "rounds, with " + nodes.stream().filter(Node::isUp).map(Node::view).toList())
          .isLessThan(500);
      round();
    }
  }

  void rounds(int count) {
    IntStream.range(0, count).forEach(round -> round());
  }

  /** Starts all nodes that are down, and makes one the primary. */
  void startWith(Node primary) throws IOException {
    for (Node node : nodes) {
      if (!node.isUp()) {
        node.start();
      }
    }
    failOverTo(primary);
  }

  void failOverTo(Node primary) {
    until(primary::isCandidate);
    elect(primary);
    until(primary::isServing);
  }

  /** Confirms the primary's writes, and waits until all running nodes have them in their files. */
  void settle(Node primary) {
    CompletableFuture<Long> confirmed = primary.replica().begin().get();
    until(confirmed::isDone);
    round(); // standbys notice what has changed under them
    until(
        () ->
            nodes.stream()
                .filter(Node::isUp)
                .allMatch(
                    node ->
                        node.view().position() >= confirmed.join()
                            && node.view().problem().isEmpty()));
  }

  /** Has the primary check all that its fast paths have found. */
  void compare(Node primary) {
    CompletableFuture<Long> compared = primary.replica().compareAsPrimary(true);
    until(compared::isDone);
    assertThat(compared).isCompleted();
    settle(primary);
  }

  /** Saves a backup on a node, and restores it into a new directory. */
  Path restoredBackup(Node node) throws IOException {
    Path place = Files.createTempDirectory(folder, "backup");
    try (OnlineBackup backup = node.replica().backUp(place.resolve("file"))) {
      for (int rounds = 0; backup.step().isEmpty(); rounds++) {
        assertThat(rounds).isLessThan(500);
        round();
      }
    }
    BackupTest.restore(place.resolve("file"), place.resolve("restored"));
    return place.resolve("restored");
  }

  @Override
  public void close() throws IOException {
    for (Node node : nodes) {
      if (node.isUp()) {
        node.stop();
      }
    }
  }
}
