package dev.marmot.node.failover.primary;

import com.google.protobuf.Empty;
import dev.marmot.node.replication.lease.LeaseVoter;
import dev.marmot.proto.v1.Candidate;
import dev.marmot.proto.v1.LeaseRelease;
import dev.marmot.proto.v1.LeaseReply;
import dev.marmot.proto.v1.LeaseRequest;
import dev.marmot.proto.v1.PrimaryOrder;
import dev.marmot.proto.v1.PrimaryOrderReply;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;

/** The calls between nodes that concern the primary, and how a node answers them. Stateless. */
public final class LeaseCalls {
  static final PeerMethod<LeaseRequest, LeaseReply> LEASE =
      new PeerMethod<>("lease", LeaseRequest.parser(), LeaseReply.parser());
  static final PeerMethod<LeaseRelease, Empty> RELEASE =
      new PeerMethod<>("lease-release", LeaseRelease.parser(), Empty.parser());
  static final PeerMethod<Empty, Candidate> CANDIDATE =
      new PeerMethod<>("candidate", Empty.parser(), Candidate.parser());
  static final PeerMethod<PrimaryOrder, PrimaryOrderReply> ORDER =
      new PeerMethod<>("primary-order", PrimaryOrder.parser(), PrimaryOrderReply.parser());

  private LeaseCalls() {}

  /** The answers of a member that only votes. */
  public static Map<String, PeerHandler> ofWitness(LeaseVoter voter) {
    Candidate never =
        Candidate.newBuilder().setObstacle("it is a witness").setSwitching(false).build();
    return handlers(
        voter,
        () -> never,
        order -> CompletableFuture.completedFuture(PrimaryOrderReply.getDefaultInstance()));
  }

  /**
   * @param candidate must not block
   */
  static Map<String, PeerHandler> handlers(
      LeaseVoter voter,
      Supplier<Candidate> candidate,
      Function<PrimaryOrder, CompletionStage<PrimaryOrderReply>> orders) {
    return Map.ofEntries(
        LEASE.atOnce(request -> voter.ask(request).setCandidate(candidate.get()).build()),
        RELEASE.atOnce(
            release -> {
              voter.release(release);
              return Empty.getDefaultInstance();
            }),
        CANDIDATE.atOnce(request -> candidate.get()),
        ORDER.by(orders));
  }
}
