package dev.marmot.node.cluster.verify;

import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.node.replication.NotStartedException;
import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.DifferingTable;
import dev.marmot.proto.v1.Fence;
import dev.marmot.proto.v1.VerifiedNode;
import dev.marmot.proto.v1.VerifyFence;
import dev.marmot.proto.v1.VerifyHashesReply;
import dev.marmot.proto.v1.VerifyKeysReply;
import dev.marmot.proto.v1.VerifyReport;
import dev.marmot.raft.Failures;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.file.content.Reading;
import dev.marmot.sqlite.file.content.TableHash;
import dev.marmot.sqlite.file.content.TableHashes;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** One comparison of all nodes at one position. Confined to the verifier's thread. */
final class Round implements AutoCloseable {
  private static final int MOST_ATTEMPTS = 5;

  private final int self;
  private final List<Member> members;
  private final VerifyCalls calls;
  private final LongWork.Task task;
  private final Function<String, Optional<Reading>> readings;
  private final Map<Integer, String> errors = new TreeMap<>();
  private final Map<Integer, List<String>> behind = new TreeMap<>();
  private final Set<Long> undecided = new HashSet<>();
  private final String id = UUID.randomUUID().toString();
  private final long startNanos = System.nanoTime();
  private final Map<Integer, TableHashes> hashes = new TreeMap<>();
  private final Map<Integer, VerifyHashesReply> replies = new TreeMap<>();
  private List<Difference> differences = List.of();
  private boolean withIndexes;
  private IndexComparison indexes = IndexComparison.NONE;

  /**
   * One that has not begun.
   *
   * @param readings what this node reads for the comparison with an id
   */
  Round(
      RaftNode raft,
      NodeId self,
      LongWork.Task task,
      Function<String, Optional<Reading>> readings) {
    this.task = task;
    this.readings = readings;
    this.self = self.value();
    this.members = raft.servers();
    this.calls = new VerifyCalls(raft, id);
  }

  /** One that no operator has asked for: nobody sees or cancels it. */
  static Round unasked(RaftNode raft, NodeId self) {
    return new Round(
        raft, self, new LongWork().begin(ControlGrpc.getVerifyMethod()), _ -> Optional.empty());
  }

  /** Compares so that the daily comparison stays due. */
  void compareQuietly(Replicator replicator, Duration wait) {
    compare(
        fence ->
            replicator.propose(
                fence.toBuilder().setVerify(VerifyFence.getDefaultInstance()).build()),
        wait);
  }

  /**
   * Sets the fence and compares what the nodes have there.
   *
   * @param fences where a fence is proposed to the order log
   * @param wait for which a node may take to get there
   */
  void compare(Consumer<Fence> fences, Duration wait) {
    task.step("waiting for all nodes to reach one position");
    Map<Integer, CompletableFuture<VerifyKeysReply>> asked = new TreeMap<>();
    for (Member member : members) { // before the fence, so that nobody passes it unprepared
      asked.put(member.id().value(), calls.keys(member.id(), wait));
    }
    setFence(fences);
    Map<Integer, VerifyKeysReply> keys = answers(asked);
    checkSomebody(keys.keySet());
    keys.values().forEach(reply -> undecided.addAll(reply.getUndecidedList()));
    keys.forEach((node, reply) -> behind.put(node, reply.getBehindList()));
    Answers.checkFew(undecided.size());
    Optional<Reading> own = readings.apply(id);
    task.step(
        "reading the rows",
        () -> own.map(Reading::hashedRows).orElse(0L),
        () -> own.map(Reading::allRows).orElse(0L));

    answers(ask(keys.keySet(), node -> calls.hashes(new NodeId(node), undecided, withIndexes)))
        .forEach(
            (node, hashed) -> {
              hashes.put(node, hashed.tables());
              replies.put(node, hashed.reply());
            });
    checkSomebody(hashes.keySet());
    checkPositions();
    differences = Difference.between(hashes, members.size());
    indexes = IndexComparison.of(replies, members.size());
  }

  /**
   * The same, with the search indexes. It begins again if a node has missed the fence. The caller
   * closes the result.
   */
  static Round compareAll(Supplier<Round> rounds, Consumer<Fence> fences, Duration wait) {
    for (int attempt = 1; ; attempt++) {
      Round round = rounds.get();
      boolean last = false;
      try {
        round.withIndexes = true;
        round.compare(fences, wait);
        last = !round.missedFence() || attempt == MOST_ATTEMPTS;
        if (last) {
          return round;
        }
      } finally {
        if (!last) {
          round.close();
        }
      }
    }
  }

  private void setFence(Consumer<Fence> fences) {
    VerifyFence verify = VerifyFence.newBuilder().setAsker(self).build();
    try {
      fences.accept(Fence.newBuilder().setId(id).setVerify(verify).build());
    } catch (NotStartedException e) {
      throw new ControlException(
          Kind.UNAVAILABLE,
          "cannot compare: this node is still starting; see `marmot status`, try again",
          e);
    }
  }

  /** Asks nodes all at once. */
  static <T> Map<Integer, CompletableFuture<T>> ask(
      Iterable<Integer> nodes, Function<Integer, CompletableFuture<T>> question) {
    Map<Integer, CompletableFuture<T>> asked = new TreeMap<>();
    nodes.forEach(node -> asked.put(node, question.apply(node)));
    return asked;
  }

  /** Who answered, and what; notes why others did not. */
  private <T> Map<Integer, T> answers(Map<Integer, CompletableFuture<T>> asked) {
    Map<Integer, T> answers = new TreeMap<>();
    asked.forEach(
        (node, answer) -> {
          try {
            answers.put(node, task.await(answer));
          } catch (CompletionException e) {
            errors.put(node, Failures.reason(e));
          }
        });
    return answers;
  }

  /** With no answer nothing was compared, and nothing is equal. */
  private void checkSomebody(Set<Integer> answered) {
    if (answered.isEmpty()) {
      throw new ControlException(
          Kind.UNAVAILABLE,
          ("cannot compare: no node reached the position of the comparison (%s); check with"
                      + " `marmot")
                  .formatted(
                      errors.entrySet().stream()
                          .map(error -> "n" + error.getKey() + ": " + error.getValue())
                          .collect(Collectors.joining(", ")))
              + " status` that a majority is up, then try again");
    }
  }

  private void checkPositions() {
    if (hashes.values().stream().map(TableHashes::position).distinct().count() > 1) {
      throw new IllegalStateException(
          "cannot compare: the nodes read their files at different positions "
              + new TreeSet<>(hashes.values().stream().map(TableHashes::position).toList())
              + "; report this");
    }
  }

  private boolean missedFence() {
    return errors.values().stream().anyMatch(it -> it.contains(VerifyReadings.MISSED_FENCE));
  }

  boolean complete() {
    return hashes.size() == members.size();
  }

  /** The nodes that answered, and have a table of this name in lower case. */
  List<Integer> having(String table) {
    return hashes.entrySet().stream()
        .filter(node -> node.getValue().tables().containsKey(table))
        .map(Map.Entry::getKey)
        .toList();
  }

  boolean allHave(String table) {
    return having(table).size() == members.size();
  }

  List<Difference> differences() {
    return differences;
  }

  /** The nodes that differ, and whose files may have writes that their mirrors lack. */
  Set<Integer> suspects() {
    return hashes.keySet().stream()
        .filter(
            node ->
                differences.stream()
                    .anyMatch(
                        it ->
                            !reply(node).getMirrorCompared()
                                || reply(node).getMirrorDifferencesList().contains(it.table())))
        .collect(Collectors.toSet());
  }

  VerifyCalls calls() {
    return calls;
  }

  /** Whether the row with this key hash was not compared. */
  boolean leftOut(long keyHash) {
    return undecided.contains(keyHash);
  }

  /** At most so many rows a node has in these ranges. */
  long rows(String table, List<Integer> ranges) {
    long most = 0;
    for (TableHashes node : hashes.values()) {
      TableHash hash = node.tables().get(table);
      if (hash != null) {
        most = Math.max(most, ranges.stream().mapToLong(r -> hash.sums()[3 * r]).sum());
      }
    }
    return most;
  }

  VerifyReport report() {
    VerifyReport.Builder report =
        VerifyReport.newBuilder()
            .setEqual(
                complete()
                    && differences.isEmpty()
                    && indexes.differences().isEmpty()
                    && behind.values().stream().allMatch(List::isEmpty))
            .setSearchIndexes(indexes.compared())
            .addAllNotCompared(indexes.notCompared())
            .setPosition(
                hashes.values().stream().mapToLong(TableHashes::position).findFirst().orElse(-1))
            .setTables((int) tables())
            .setRows(hashes.values().stream().mapToLong(Round::rows).max().orElse(0))
            .setLeftOut(undecided.size())
            .setTookMillis(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
    for (Member member : members) {
      int node = member.id().value();
      report.addNodes(
          VerifiedNode.newBuilder()
              .setNode(node)
              .setAddress(member.address())
              .setAnswered(hashes.containsKey(node))
              .setMirrorCompared(reply(node).getMirrorCompared())
              .setMirrorDamage(mirrorDamage(node))
              .addAllBehind(behind.getOrDefault(node, List.of()))
              .setError(errors.getOrDefault(node, "")));
    }
    for (Difference difference : differences) {
      report.addDifferences(
          DifferingTable.newBuilder()
              .setTable(difference.table())
              .addAllRanges(difference.ranges())
              .addAllMajority(difference.majority())
              .addAllDiffering(difference.differing())
              .addAllMissing(difference.missing()));
    }
    return report.addAllDifferences(indexes.differences()).build();
  }

  private VerifyHashesReply reply(int node) {
    return replies.getOrDefault(node, VerifyHashesReply.getDefaultInstance());
  }

  /** Empty if there is none. Where the files differ, too, the mirror may have the right rows. */
  private String mirrorDamage(int node) {
    List<String> tables =
        reply(node).getMirrorDifferencesList().stream()
            .filter(
                table ->
                    complete() && differences.stream().noneMatch(it -> it.table().equals(table)))
            .toList();
    return tables.isEmpty()
        ? reply(node).getMirrorError()
        : "it has other rows than the file in table " + String.join(", ", tables);
  }

  private long tables() {
    return hashes.values().stream().flatMap(h -> h.tables().keySet().stream()).distinct().count();
  }

  private static long rows(TableHashes node) {
    return node.tables().values().stream().mapToLong(TableHash::rows).sum();
  }

  /** Lets the nodes close their readings; those that do not hear it do so after a while. */
  @Override
  public void close() {
    for (Member member : members) {
      var unused = calls.close(member.id(), mirrorDamage(member.id().value()));
    }
  }
}
