package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.cluster.start.Comparison.Agreed;
import dev.marmot.node.cluster.start.Comparison.Differing;
import dev.marmot.node.cluster.start.Comparison.Outcome;
import dev.marmot.node.cluster.start.Comparison.Replaced;
import dev.marmot.node.cluster.start.Comparison.Waiting;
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
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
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

  /** Applications are not kept from writing for a node that has been silent for so long. */
  private static final Duration SILENCE = Duration.ofSeconds(10);

  private static final int MOST_FAILED_FETCHES = 5;

  private final int self;
  private final FirstAnswers answers = new FirstAnswers();
  private final Set<Integer> asked = ConcurrentHashMap.newKeySet();
  private final LongSupplier position;

  private final Consumer<Throwable> failed;
  private volatile @Nullable Thread thread;
  private volatile FirstContent own;
  private volatile String waitsFor = "";
  private volatile Runnable whileWaiting = () -> {};

  // Confined to the thread.
  private Merger merger = new Merger() {};
  private int failedFetches;

  /** What a node does when the files are merged; a witness does nothing. */
  interface Merger {
    /** Stops the application's writes, and offers a copy of the file. */
    default void offer() throws IOException {}

    /** Undoes that, if it was done. */
    default void withdraw() throws IOException {}

    /**
     * Fetches the copies, and merges them in one transaction with the agreement.
     *
     * @throws IOException when a copy cannot be fetched
     */
    default void merge(RaftNode raft, Comparison.Merging plan)
        throws IOException, InterruptedException {
      throw new IllegalStateException("cannot merge: this node has no database");
    }
  }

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

  /** Gives a node with a database its part in a merge. Call before the start. */
  public FirstStart with(FirstRows rows) {
    merger = rows;
    return this;
  }

  /** What this node answers to the others. */
  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(
        CONTENT.atOnce(
            request -> {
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

  /** Sets what is done again and again while a node is missing. */
  public void whileWaiting(Runnable task) {
    whileWaiting = task;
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
    ContentRequest request =
        ContentRequest.newBuilder().setMine(said(own, position.getAsLong())).build();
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
  private boolean look(RaftNode raft, Begin begin) throws IOException, InterruptedException {
    Set<Integer> members =
        raft.members().stream().map(member -> member.id().value()).collect(Collectors.toSet());
    Map<Integer, FirstContent> known = answers.with(own);
    Outcome outcome = Comparison.decide(self, members, known);
    if (outcome instanceof Comparison.Merging plan) {
      if (!merge(raft, plan)) {
        return false;
      }
      outcome = new Agreed(false, plan.content());
    } else if (own.getMerging() != 0) {
      say(own.toBuilder().clearMerging());
    }
    if (outcome instanceof Waiting waiting) {
      show("waiting for the first comparison: " + ContentDifferences.nodes(waiting.nodes()), false);
      whileWaiting.run();
    } else if (outcome instanceof Differing differing) {
      withdraw();
      show(differing.why(), true);
    } else if (outcome instanceof Comparison.AwaitingMerge awaited) {
      withdraw();
      show(
          "waiting for node %d to begin the merge; all nodes must be up".formatted(awaited.node()),
          false);
    } else if (outcome instanceof Comparison.Offering offering) {
      offer(offering);
    } else if (outcome instanceof Replaced replaced) {
      failed.accept(new IllegalStateException(replaced.why()));
      return true;
    } else if (outcome instanceof Agreed agreed) {

      begin.begin(agreed.content(), agreed.take());
      say(agreed.content().toBuilder());
      waitsFor = "";
      log.atInfo().addKeyValue("taken", agreed.take()).log("first comparison: all nodes agree");
      return true;
    }
    return false;
  }

  private void say(FirstContent.Builder next) {
    own = next.setRevision(own.getRevision() + 1).build();
  }

  private void offer(Comparison.Offering offering) throws IOException {
    show("waiting for node %d to merge the files".formatted(offering.node()), false);
    if (own.getPrepared() != offering.attempt()) {
      merger.offer();
      say(own.toBuilder().setPrepared(offering.attempt()));
    }
  }

  private void withdraw() throws IOException {
    if (own.getPrepared() != 0) {
      say(own.toBuilder().clearPrepared());
    }
    merger.withdraw();
  }

  /**
   * Takes the next step of a merge into this node's file. A node that has prepared agrees on
   * nothing until this one has agreed or given up, so nobody begins with the rows from before the
   * merge.
   *
   * @return whether the files are merged
   */
  private boolean merge(RaftNode raft, Comparison.Merging plan)
      throws IOException, InterruptedException {
    withdraw();
    List<Integer> silent = answers.silentFor(SILENCE);
    if (!silent.isEmpty()) {
      say(own.toBuilder().clearMerging());
      show("cannot merge the files yet: start " + ContentDifferences.nodes(silent), true);
      return false;
    }
    if (own.getMerging() == 0) {
      say(own.toBuilder().setMerging(new SecureRandom().nextLong() | 1));
    }
    show("merging the files of all nodes into this one", false);
    long attempt = own.getMerging();
    Map<Integer, FirstContent> known = answers.with(own);
    known.remove(self);
    if (!known
            .keySet()
            .containsAll(
                plan.content().getFilesMap().keySet().stream()
                    .filter(node -> node != self)
                    .toList())
        || known.values().stream()
            .anyMatch(other -> !other.getTaken() && other.getPrepared() != attempt)) {
      return false;
    }
    try {
      merger.merge(raft, plan);
      return true;
    } catch (IOException e) {
      log.atWarn().addKeyValue("reason", e.getMessage()).log("no copy to merge");
      failedFetches++;
      if (failedFetches >= MOST_FAILED_FETCHES) {
        giveUp("cannot fetch the files to merge: " + e.getMessage());
      }
      Thread.sleep(CALL.toMillis());
    } catch (SqliteReplicationException e) {
      giveUp(String.valueOf(e.getMessage()));
    }
    return false;
  }

  private void giveUp(String why) {
    say(own.toBuilder().clearMerging().setMergeFailure(why));
  }

  /** What a node tells the others. Pure function. */
  static FirstContent said(FirstContent own, long position) {
    return own.toBuilder().setBegan(position >= 0).build();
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
