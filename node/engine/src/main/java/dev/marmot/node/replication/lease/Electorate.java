package dev.marmot.node.replication.lease;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.LeaseRelease;
import dev.marmot.proto.v1.LeaseReply;
import dev.marmot.proto.v1.LeaseRequest;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** How an {@link Election} reaches the members and the order log. No method blocks. */
public interface Electorate {
  /** The ids of all members, this node included. */
  List<Integer> members();

  /** Fails if the member does not answer within a lease. */
  CompletionStage<LeaseReply> ask(int member, LeaseRequest request);

  /** Where it does not arrive, the grant expires. */
  void release(int member, LeaseRelease release);

  /** Proposes an entry to the order log, once. */
  void propose(ByteString entry);
}
