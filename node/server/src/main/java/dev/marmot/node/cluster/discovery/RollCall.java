package dev.marmot.node.cluster.discovery;

import dev.marmot.node.cluster.identity.Identities;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.proto.v1.RollReply;
import dev.marmot.proto.v1.RollRequest;
import dev.marmot.raft.Audience;
import dev.marmot.raft.Failures;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.ratis.peer.PeerClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * Who is at some addresses. Immutable.
 *
 * @param silent why the others did not answer
 */
public record RollCall(List<RollReply> answers, List<String> silent) {
  static final PeerMethod<RollRequest, RollReply> ROLL =
      new PeerMethod<>("roll-call", RollRequest.parser(), RollReply.parser(), Audience.NEWCOMERS);
  private static final Duration CALL = Duration.ofSeconds(3);

  /** Asks all at once, and waits for them. */
  public static RollCall ask(NodeConfig config, List<Address> addresses) {
    RollRequest request = RollRequest.newBuilder().setNode(config.self().value()).build();
    List<PeerClient> clients =
        addresses.stream()
            .map(
                address ->
                    new PeerClient(
                        config.self(), config.security().trust(), address.host(), address.port()))
            .toList();
    List<CompletableFuture<RollReply>> calls =
        clients.stream().map(client -> ROLL.call(client::call, request, CALL)).toList();
    List<RollReply> answers = new ArrayList<>();
    List<String> silent = new ArrayList<>();
    for (int i = 0; i < calls.size(); i++) {
      try {
        answers.add(calls.get(i).join());
      } catch (CompletionException e) {
        silent.add(addresses.get(i) + ": " + Failures.reason(e));
      } finally {
        clients.get(i).close();
      }
    }
    return new RollCall(List.copyOf(answers), List.copyOf(silent));
  }

  /** What a node answers once it knows its cluster. */
  public static Map<String, PeerHandler> handlers(
      NodeConfig config,
      NodeIdentity identity,
      BooleanSupplier began,
      IntPredicate hasTakenPart,
      Supplier<String> history) {

    return Map.ofEntries(
        ROLL.atOnce(
            request ->
                RollReply.newBuilder()
                    .setClusterName(identity.getClusterName())
                    .setSelf(Identities.address(config.member()))
                    .addAllFounders(identity.getMembersList())
                    .setBegan(began.getAsBoolean())
                    .setKnowsAsker(hasTakenPart.test(request.getNode()))
                    .setHistory(history.get())
                    .build()));
  }
}
