package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.peer.MembershipCalls;
import dev.marmot.node.cluster.snapshot.SnapshotFetch;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.DescribeReply;
import dev.marmot.proto.v1.DescribeRequest;
import dev.marmot.proto.v1.KnownLife;
import dev.marmot.proto.v1.MemberAddress;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.Trust;
import dev.marmot.raft.ratis.peer.PeerClient;
import dev.marmot.sqlite.machine.store.Placeholder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What a node asks of a cluster before it is a part of it. Immutable. */
public final class Introduction {
  private static final Duration CALL = Duration.ofSeconds(5);

  /** A member that is up and reachable answers at once. */
  private static final Duration KNOWN = Duration.ofSeconds(2);

  private static final Duration DONOR = Duration.ofMinutes(10);
  private static final int ATTEMPTS = 6;

  /** For a joining node whose calls time out, as on a busy machine. */
  private static final int SLOW_ATTEMPTS = 24;

  private final NodeId self;
  private final Trust trust;

  Introduction(NodeId self, Trust trust) {
    this.self = self;
    this.trust = trust;
  }

  public Introduction(NodeConfig config) {
    this(config.self(), config.security().trust());
  }

  /** Which cluster a node belongs to, and who else does. */
  public DescribeReply describe(Address member) throws IOException {
    return describe(member, 0, 0);
  }

  /**
   * The same.
   *
   * @param node that asks, and what is known of it is wanted; else 0
   * @param joining number with which the asking node wants to join, and what stands against it is
   *     wanted, too; else 0
   */
  public DescribeReply describe(Address member, int node, int joining) throws IOException {
    IOException last = new IOException("not asked");
    boolean slow = false;
    for (int attempt = 0; attempt < (slow && joining > 0 ? SLOW_ATTEMPTS : ATTEMPTS); attempt++) {
      long began = System.nanoTime();
      try (PeerClient client = new PeerClient(self, trust, member.host(), member.port())) {
        DescribeRequest request =
            DescribeRequest.newBuilder().setNode(node).setJoining(joining).build();

        DescribeReply reply = describe(client, request);
        checkReach(member, reply);
        return reply;
      } catch (ExecutionException e) {
        last = new IOException(Failures.reason(e), Failures.root(e));
      } catch (TimeoutException e) {
        last = new IOException("no answer within " + CALL.toSeconds() + " s", e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted", e);
      }
      slow |= System.nanoTime() - began >= CALL.toNanos();
    }
    throw new IOException(
        "cannot join through %s: %s; %sgive the raft address (bind or advertise) of a running member"
            .formatted(
                member,
                last.getMessage(),
                slow ? "try again if either server is overloaded, or " : ""),
        last);
  }

  private static DescribeReply describe(PeerClient client, DescribeRequest request)
      throws ExecutionException, TimeoutException, InterruptedException {
    return MembershipCalls.DESCRIBE
        .call(client::call, request, CALL)
        .get(2 * CALL.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** A cluster of one that is known at a loopback address cannot have members elsewhere. */
  static void checkReach(Address through, DescribeReply reply) throws IOException {
    for (MemberAddress member : reply.getMembersList()) {
      Address known = new Address(member.getHost(), member.getPort());
      if (known.isLoopback() && !through.isLoopback()) {
        throw new IOException(
            "cannot join through %s: node %d of that cluster is known at %s, where only its own machine reaches it; start node %d with --advertise %s first"
                .formatted(through, member.getNodeId(), known, member.getNodeId(), through));
      }
    }
  }

  /**
   * What the members that answer now know of a node of their cluster.
   *
   * @param node that asks before it opens its raft logs
   */
  public List<KnownLife> known(List<Address> members, String cluster, int node) throws IOException {
    DescribeRequest request = DescribeRequest.newBuilder().setNode(node).build();
    List<PeerClient> clients = new ArrayList<>();
    List<CompletableFuture<Optional<KnownLife>>> answers = new ArrayList<>();
    try {
      for (Address member : members) {
        PeerClient client = new PeerClient(self, trust, member.host(), member.port());
        clients.add(client);
        answers.add(
            MembershipCalls.DESCRIBE
                .call(client::call, request, KNOWN)
                .handle((reply, failure) -> known(cluster, reply)));
      }
      return answers.stream().flatMap(answer -> answer.join().stream()).toList();
    } catch (CompletionException e) {
      throw new IOException(String.valueOf(e.getCause() == null ? e : e.getCause()), e);
    } finally {
      clients.forEach(PeerClient::close);
    }
  }

  /** One that does not answer, or belongs elsewhere, says nothing. */
  private static Optional<KnownLife> known(String cluster, @Nullable DescribeReply reply) {
    return Optional.ofNullable(reply)
        .filter(answer -> answer.getIdentity().getCluster().equals(cluster))
        .map(DescribeReply::getKnown);
  }

  /**
   * Whether a node of a cluster answers at an address now. One that does not say its cluster to a
   * stranger counts.
   */
  public boolean answers(Address address, String cluster) throws IOException {
    PeerClient client = new PeerClient(self, trust, address.host(), address.port());
    try (client) {
      DescribeReply reply = describe(client, DescribeRequest.getDefaultInstance());
      return reply.getIdentity().getCluster().equals(cluster);
    } catch (ExecutionException | TimeoutException e) {
      return client.distrusted();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /**
   * Makes a database of a snapshot of one of these nodes, where there is no file.
   *
   * @param directory where the snapshot is kept while it comes
   * @param progress told how far it is
   */
  public void bring(
      List<Address> known, Path directory, Placeholder target, Consumer<String> progress)
      throws IOException {
    List<Address> members = known.stream().filter(member -> !isWitness(member)).toList();
    if (members.isEmpty()) {
      throw new IOException(
          ("cannot download the database %s: no other node with a database is known; put the file back; or, if the cluster has such a node, start with --join and its raft address;"
                  + " or move the raft directory aside and begin again from a backup (`marmot snapshot restore`)")
              .formatted(target.database()));
    }
    IOException last = new IOException("not asked");

    for (Address member : members) {
      try {
        bring(member, directory, target, progress);
        return;
      } catch (IOException e) {
        last = new IOException(member + ": " + e.getMessage(), e);
      }
    }

    throw new IOException(
        "cannot download the database %s from another node: %s; start when one is up"
            .formatted(target.database(), last.getMessage()),
        last);
  }

  private void bring(Address member, Path directory, Placeholder target, Consumer<String> progress)
      throws IOException {
    try (PeerClient client = new PeerClient(self, trust, member.host(), member.port())) {
      String from = "downloading the database from " + member + ": ";
      progress.accept(from + "waiting for the snapshot");
      target.place(
          new SnapshotFetch(client::call, directory, SnapshotFetch.Start.EMPTY)
              .telling(done -> progress.accept(from + done))
              .fetch(-1, DONOR));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  /** A member that does not answer may have a database. */
  private boolean isWitness(Address member) {
    try (PeerClient client = new PeerClient(self, trust, member.host(), member.port())) {
      return MembershipCalls.DESCRIBE
          .call(client::call, DescribeRequest.getDefaultInstance(), KNOWN)
          .handle((reply, silent) -> reply != null && reply.getIdentity().getWitness())
          .join();
    }
  }
}
