package dev.marmot.node.cluster.peer;

import dev.marmot.node.replication.Replicator;
import dev.marmot.proto.v1.ConflictHeadsReply;
import dev.marmot.proto.v1.ConflictHeadsRequest;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.sqlite.file.kept.RemovedRow;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes from the other nodes what this node's conflict log lacks: what lost under a row of its own
 * that was not ordered yet, this node may never have seen. Two nodes know the same of one event,
 * but for the winner: of that they keep the higher. Confined to its own thread, start and close
 * excepted.
 */
public final class ConflictExchange implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ConflictExchange.class);
  private static final Duration EVERY = Duration.ofSeconds(1);

  /** When nothing was ordered in so many rounds, only one in so many asks. */
  private static final int STILL_ROUNDS = 5;

  private final RaftNode raft;
  private final SqliteReplicaStore store;
  private final Replicator replicator;
  private final Map<NodeId, ConflictId> ledgers = new HashMap<>();
  private final ConflictFetcher fetcher;
  private final PeerRounds rounds;

  private long ownLedger;

  private long position;
  private long still;

  public ConflictExchange(
      RaftNode raft,
      NodeId self,
      SqliteReplicaStore store,
      Replicator replicator,
      ConflictFetcher fetcher) {
    this.raft = raft;
    this.store = store;

    this.replicator = replicator;
    this.fetcher = fetcher;
    this.rounds = new PeerRounds(self, "conflicts", EVERY);
  }

  public void start() {
    rounds.start(raft::servers, this::round);
  }

  private void round(List<Member> others) {
    long before = position;
    position = replicator.state().position();
    still = position == before ? still + 1 : 0;
    if (still > STILL_ROUNDS && still % STILL_ROUNDS != 0) {
      return;
    }
    long ledger = store.kept().removedRows().identity();
    if (ledger != ownLedger) {
      ownLedger = ledger;
      ledgers.clear();
    }
    for (Member member : others) {
      try {
        ask(member.id());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      } catch (ExecutionException | TimeoutException | RuntimeException e) {
        // It is asked again; PeerWatch says who does not answer, the applier what it cannot do.
        log.atDebug().addKeyValue("node", member.id()).setCause(e).log("conflicts not exchanged");
      }
    }
  }

  /** Reads on in another node's log, to its end. */
  private void ask(NodeId node) throws InterruptedException, ExecutionException, TimeoutException {
    while (true) {
      ConflictId ledger = ledgers.getOrDefault(node, ConflictId.NONE);
      ConflictHeadsReply reply =
          fetcher.nextPage(
              node, ConflictHeadsRequest.newBuilder().setRemovedAfter(ledger.id()).build());

      if (!learnRemoved(node, ledger, reply) && reply.getHeadsCount() == 0) {
        return;
      }
    }
  }

  /** Returns whether the node's list of removed rows may have more. */
  private boolean learnRemoved(NodeId node, ConflictId asked, ConflictHeadsReply reply) {
    if (reply.getLedger() != asked.file() && asked.id() != 0) {
      ledgers.remove(node);
      return true;
    }
    List<RemovedRow> rows = ConflictCalls.removed(reply);
    if (!rows.isEmpty()) {
      store.kept().removedRows().learn(rows);
      ledgers.put(node, new ConflictId(reply.getLedger(), rows.get(rows.size() - 1).entry().id()));
    }
    return !rows.isEmpty();
  }

  @Override
  public void close() {
    rounds.close();
  }
}
