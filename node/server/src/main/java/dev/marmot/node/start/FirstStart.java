package dev.marmot.node.start;

import dev.marmot.node.format.ClusterFormat;
import dev.marmot.node.identity.Identities;
import dev.marmot.node.start.Comparison.Agreed;
import dev.marmot.node.start.Comparison.Differing;
import dev.marmot.node.start.Comparison.Outcome;
import dev.marmot.node.start.Comparison.Replaced;
import dev.marmot.node.start.Comparison.Waiting;
import dev.marmot.proto.v1.ContentReply;
import dev.marmot.proto.v1.ContentRequest;
import dev.marmot.proto.v1.FirstContent;
import dev.marmot.raft.Audience;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftNode;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a node of a new cluster from replicating until all nodes have compared their files.
 * Thread-safe; works on a thread of its own. The application goes on meanwhile.
 */
public final class FirstStart implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(FirstStart.class);
  private static final PeerMethod<ContentRequest, ContentReply> CONTENT =
      new PeerMethod<>("content", ContentRequest.parser(), ContentReply.parser(), Audience.ANYBODY);
  private static final Duration CALL = Duration.ofSeconds(2);
  private static final long PAUSE_MILLIS = 100;

  private final int self;
  private final FirstAnswers answers = new FirstAnswers();
  private final Set<Integer> asked = ConcurrentHashMap.newKeySet();
  private final LongSupplier position;
  private final Consumer<Throwable> failed;
  private volatile @Nullable Thread thread;
  private volatile FirstContent own;
  private volatile String waitsFor = "";

  /** What happens once all agree; before it returns, nobody is told. */
  @FunctionalInterface
  public interface Begin {
    /**
     * Keeps the agreement durably and begins to replicate.
     *
     * @param take whether the file's rows have to give way to the others' first
     * @throws IOException when this node cannot take part
     */
    void begin(FirstContent agreed, boolean take) throws IOException;
  }

  /**
   * @param own what this node's file holds, with its identity
   * @param position where the file stands in the order log; negative while it has nothing of it
   * @param failed told when this node must not go on
   */
  public FirstStart(FirstContent own, LongSupplier position, Consumer<Throwable> failed) {
    this.self = own.getIdentity().getNodeId();
    this.own = own;
    this.position = position;
    this.failed = failed;
  }

  /** What this node answers to the others. */
  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(
        CONTENT.atOnce(
            request -> {
              if (own.getIdentity().getWitness() && Comparison.isTooOld(request.getMine())) {
                throw new IllegalStateException(
                    "node %d is a witness, which needs a newer version on all nodes"
                        .formatted(self));
              }
              heard(request.getMine());
              return ContentReply.newBuilder().setMine(said(own, position.getAsLong())).build();
            }));
  }

  /** A node of another cluster, or with other options, does not count. */
  private void heard(FirstContent theirs) {
    if (Identities.differsFromPeer(own.getIdentity(), theirs.getIdentity()).isEmpty()) {
      answers.hear(theirs);
    }
  }

  /** The founders that are witnesses, by the result of a comparison. */
  public static Set<NodeId> witnesses(FirstContent agreed) {
    return agreed.getWitnessesList().stream().map(NodeId::new).collect(Collectors.toSet());
  }

  /** Whether it was over before this start. */
  public boolean isOver() {
    return own.getAgreed() || own.getTaken();
  }

  /** Compares, and begins when all agree; at once when that was long ago. */
  public void start(RaftNode raft, Begin begin) throws IOException {
    if (isOver()) {
      begin.begin(own, false);
      return;
    }
    waitsFor = "waiting for the first comparison";
    Thread worker = new Thread(() -> run(raft, begin), "n" + self + "-first-start");
    worker.setDaemon(true);
    thread = worker;
    worker.start();
  }

  private void run(RaftNode raft, Begin begin) {
    try {
      while (!look(raft, begin)) {
        ask(raft);
        Thread.sleep(PAUSE_MILLIS); // nobody tells when another node can answer
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the node closes
    } catch (IOException | RuntimeException e) {
      failed.accept(e);
    }
  }

  private void ask(RaftNode raft) {
    // A witness only answers: a node that does not know witnesses must never count it.
    ContentRequest request =
        own.getIdentity().getWitness()
            ? ContentRequest.newBuilder()
                .setMine(FirstContent.newBuilder().setSupportedFormat(ClusterFormat.SUPPORTED))
                .build()
            : ContentRequest.newBuilder().setMine(said(own, position.getAsLong())).build();
    for (Member member : raft.members()) {
      int node = member.id().value();
      if (node != self && asked.add(node)) {
        var unused =
            CONTENT
                .call(raft.to(member.id()), request, CALL)
                .whenComplete(
                    (reply, failure) -> {
                      asked.remove(node);
                      if (reply != null) {
                        heard(reply.getMine());
                      }
                    });
      }
    }
  }

  /** Whether it is over. */
  private boolean look(RaftNode raft, Begin begin) throws IOException {
    Set<Integer> members =
        raft.members().stream().map(member -> member.id().value()).collect(Collectors.toSet());
    Outcome outcome = Comparison.decide(self, members, answers.with(own));
    if (outcome instanceof Waiting waiting) {
      show("waiting for the first comparison: " + ContentDifferences.nodes(waiting.nodes()), false);
    } else if (outcome instanceof Differing differing) {
      show(differing.why(), true);
    } else if (outcome instanceof Replaced replaced) {
      failed.accept(new IllegalStateException(replaced.why()));
      return true;
    } else if (outcome instanceof Agreed agreed) {
      begin.begin(agreed.content(), agreed.take());
      own = agreed.content();
      waitsFor = "";
      log.atInfo().addKeyValue("taken", agreed.take()).log("first comparison: all nodes agree");
      return true;
    }
    return false;
  }

  /** What a node tells the others. Pure function. */
  static FirstContent said(FirstContent own, long position) {
    return own.toBuilder()
        .setBegan(position >= 0)
        .setSupportedFormat(ClusterFormat.SUPPORTED)
        .build();
  }

  private void show(String reason, boolean bad) {
    if (!reason.equals(waitsFor)) {
      waitsFor = reason;
      (bad ? log.atWarn() : log.atInfo()).addKeyValue("reason", reason).log("not replicating yet");
    }
  }

  /** What this node is waiting for; empty when it may replicate. */
  public Optional<String> state() {
    return Optional.of(waitsFor).filter(reason -> !reason.isEmpty());
  }

  /** Returns when nothing is begun any more. */
  @Override
  public void close() {
    Thread worker = thread;
    if (worker == null || worker == Thread.currentThread()) {
      return;
    }
    worker.interrupt();
    JobThread.awaitEnd(worker);
  }
}
