package dev.marmot.raft.ratis;

import dev.marmot.proto.v1.AliveRequest;
import dev.marmot.proto.v1.PresentAddresses;
import dev.marmot.raft.Audience;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.ratis.peer.AddressBook;
import dev.marmot.raft.ratis.peer.PeerClient;
import dev.marmot.raft.ratis.peer.PeerLink;
import dev.marmot.raft.ratis.peer.Peers;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Nodes tell each other where all of them are, so that one address that is right finds the others
 * (docs/internals/protocol.md#raft). Only nodes that prove who they are do so. Thread-safe.
 */
final class Gossip {
  private static final Logger log = LoggerFactory.getLogger(Gossip.class);

  /** Who calls at an address that was looked up does not know which node is there. */
  private static final PeerMethod<PresentAddresses, PresentAddresses> ADDRESSES =
      new PeerMethod<>(
          "addresses", PresentAddresses.parser(), PresentAddresses.parser(), Audience.NEWCOMERS);

  private static final Duration EVERY = Duration.ofSeconds(2);
  private static final Duration CALL = Duration.ofSeconds(2);

  private final RaftOptions options;
  private final String name;
  private final Member self;
  private final Peers peers;
  private final AddressBook book;
  private final FailureSignal failures;
  private final ScheduledExecutorService worker;

  Gossip(
      RaftOptions options,
      String name,
      Peers peers,
      AddressBook book,
      FailureSignal failures,
      ScheduledExecutorService worker) {
    this.options = options;
    this.name = name;
    this.self =
        options.members().stream()
            .filter(member -> member.id().equals(options.self()))
            .findFirst()
            .orElseThrow();
    this.peers = peers;
    this.book = book;
    this.failures = failures;
    this.worker = worker;
  }

  /**
   * Call before this node listens. A copy of its directory must not start beside it: both would
   * vote under one name.
   *
   * @param first where the raft logs know it
   */
  void announce(Optional<Member> first) throws IOException {
    if (!options.trust().asksForProof()) {
      return;
    }
    Member former = book.present(name, first.orElse(self));
    if (!former.equals(self)) {
      try (PeerLink link = peers.direct(former)) {
        if (MemberCalls.ALIVE
            .call(link::call, AliveRequest.getDefaultInstance(), CALL)
            .handle((reply, nobody) -> reply != null && reply.getPeer().equals(name))
            .join()) {
          throw new IOException(
              ("cannot start %s at %s: it is running at %s, and this is a copy of its directory;"
                      + " give a new node an unused id and an empty directory")
                  .formatted(self.id(), self.address(), former.address()));
        }
      }
    }
    book.announce(name, self);
  }

  Map<String, PeerHandler> handlers() {
    return options.trust().asksForProof()
        ? Map.ofEntries(
            ADDRESSES.by(
                told ->
                    CompletableFuture.supplyAsync(
                        () -> {
                          learn(told);
                          return book.all();
                        },
                        worker)))
        : Map.of();
  }

  void start() {
    if (options.trust().asksForProof()) {
      JobThread.repeat(
          worker,
          "exchanging addresses",
          Duration.ZERO,
          EVERY,
          () -> peers.others().forEach(node -> exchange(peers.to(node), () -> {})));
    }
  }

  /** Speaks with whoever is at an address. */
  void meet(String host, int port) {
    if (options.trust().asksForProof()) {
      PeerClient client = new PeerClient(options.self(), options.trust(), host, port);
      exchange(client::call, client::close);
    }
  }

  private void exchange(PeerMethod.Callee node, Runnable then) {
    var unused =
        ADDRESSES
            .call(node, book.all(), CALL)
            .thenAcceptAsync(this::learn, worker)
            .whenComplete((done, silent) -> then.run());
  }

  private void learn(PresentAddresses told) {
    try {
      book.learn(told);
    } catch (IOException e) {
      log.atWarn().setCause(e).log("cannot save the members' addresses"); // they are told again
    }
    Member known = book.present(name, self);
    if (!known.equals(self)) {
      failures.report(
          new IllegalStateException(
              ("cannot continue as %s at %s: a copy of its directory was started at %s; only one"
                      + " of them may run")
                  .formatted(self.id(), self.address(), known.address())));
    }
  }
}
