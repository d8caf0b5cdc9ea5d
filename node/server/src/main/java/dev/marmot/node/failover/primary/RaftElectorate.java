package dev.marmot.node.failover.primary;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.lease.Electorate;
import dev.marmot.proto.v1.LeaseRelease;
import dev.marmot.proto.v1.LeaseReply;
import dev.marmot.proto.v1.LeaseRequest;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The members of the Raft groups, as the voters of the lease. Immutable. */
record RaftElectorate(RaftNode raft, Duration lease) implements Electorate {
  private static final Logger log = LoggerFactory.getLogger(RaftElectorate.class);

  @Override
  public List<Integer> members() {
    return raft.members().stream().map(member -> member.id().value()).toList();
  }

  @Override
  public CompletionStage<LeaseReply> ask(int member, LeaseRequest request) {
    return LeaseCalls.LEASE.call(raft.to(new NodeId(member)), request, lease);
  }

  @Override
  public void release(int member, LeaseRelease release) {
    var unused = LeaseCalls.RELEASE.call(raft.to(new NodeId(member)), release, lease);
  }

  @Override
  public void propose(ByteString entry) {
    var unused =
        raft.propose(LogId.ORDER, entry)
            .exceptionally(
                failure -> {
                  log.atDebug().setCause(failure).log("term not committed, will be proposed again");
                  return LogPosition.NONE;
                });
  }
}
