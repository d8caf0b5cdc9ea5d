package dev.marmot.raft.ratis.peer;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.PeerHello;
import dev.marmot.proto.v1.PeerReply;
import dev.marmot.proto.v1.PeerRequest;
import dev.marmot.raft.Audience;
import dev.marmot.raft.Failures;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.Trust;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a node answers to other nodes. Thread-safe. */
public final class PeerService {
  private static final Logger log = LoggerFactory.getLogger(PeerService.class);

  /** Begins what a caller is told that has not reached whom it meant. */
  static final String SOMEBODY_ELSE = "this is ";

  private final PeerIdentity identity;
  private final Map<String, PeerHandler> handlers;
  private volatile Map<String, Direct> direct = Map.of();

  private volatile Visits visits = new Visits() {};

  /** Is told of connections of members, on their threads; must not wait. */
  public interface Visits {
    /** A member has opened a connection, so it is up. */
    default void came(NodeId member) {}

    /**
     * A member has closed a connection on which it had called {@link #direct} methods. Probably its
     * process has ended. Nothing is told of one that falls silent.
     */
    default void hungUp(NodeId member) {}
  }

  /** A method that is told who calls. */
  @FunctionalInterface
  public interface Direct {
    /** Who answers this caller; it is empty where nothing is proved and an old version calls. */
    PeerHandler from(Optional<NodeId> caller);
  }

  /**
   * A service.
   *
   * @param handlers by method; more may be added before the service is open
   */
  public PeerService(PeerIdentity identity, Map<String, PeerHandler> handlers) {
    this.identity = identity;
    this.handlers = handlers;
  }

  public NodeId self() {
    return identity.self();
  }

  Trust trust() {
    return identity.trust();
  }

  /**
   * Methods for members that are called on the thread that reads, in the order in which they came
   * in; so they must not wait for anything. All others have a thread of their own for each caller.
   */
  public void direct(Map<String, Direct> methods, Visits watcher) {
    direct = Map.copyOf(methods);
    visits = watcher;
  }

  void came(PeerHello caller) {
    member(caller).ifPresent(visits::came);
  }

  void hungUp(PeerHello caller) {
    member(caller).ifPresent(visits::hungUp);
  }

  private Optional<NodeId> member(PeerHello caller) {
    return Handshake.caller(caller).filter(node -> refusal(caller, Audience.MEMBERS).isEmpty());
  }

  boolean isDirect(PeerRequest request) {
    return direct.containsKey(request.getMethod());
  }

  /** Why a caller does not belong to an audience; empty when it does. */
  private Optional<String> refusal(PeerHello caller, Audience audience) {
    if (audience == Audience.ANYBODY) {
      return Optional.empty();
    }
    boolean newcomer = audience == Audience.NEWCOMERS && caller.getCluster().isEmpty();
    if (!newcomer && !identity.cluster().equals(caller.getCluster())) {
      return Optional.of(
          SOMEBODY_ELSE
              + "cluster %s, the caller belongs to %s"
                  .formatted(identity.cluster(), caller.getCluster()));
    }
    if (!newcomer && !self().toString().equals(caller.getCallee())) {
      return Optional.of(
          SOMEBODY_ELSE
              + "node %s, the caller meant %s; check the addresses"
                  .formatted(self(), caller.getCallee()));
    }
    return Handshake.caller(caller)
        .filter(node -> audience != Audience.FORMER_MEMBERS && trust().removed().test(node))
        .map(node -> "node %d was removed from this cluster".formatted(node.value()));
  }

  /** Answers one call, sooner or later, on any thread. */
  void answer(PeerRequest request, PeerHello caller, Consumer<PeerReply> replies) {
    Direct method = direct.get(request.getMethod());
    PeerHandler handler =
        method == null ? handlers.get(request.getMethod()) : method.from(Handshake.caller(caller));
    if (handler == null) {
      replies.accept(error(request, "unknown method " + request.getMethod()));
      return;
    }
    Optional<String> refusal = refusal(caller, handler.audience());
    if (refusal.isPresent()) {
      replies.accept(error(request, refusal.get()));
      return;
    }
    try {
      var unused =
          handler
              .handle(request.getBody())
              .whenComplete(
                  (body, failure) ->
                      replies.accept(
                          failure == null ? result(request, body) : error(request, failure)));
    } catch (RuntimeException e) {
      log.atWarn().addKeyValue("method", request.getMethod()).setCause(e).log("peer call failed");
      replies.accept(error(request, e));
    }
  }

  private static PeerReply result(PeerRequest request, ByteString body) {
    return PeerReply.newBuilder().setId(request.getId()).setBody(body).build();
  }

  private static PeerReply error(PeerRequest request, Throwable failure) {
    return error(request, String.valueOf(Failures.root(failure).getMessage()));
  }

  private static PeerReply error(PeerRequest request, String why) {
    return PeerReply.newBuilder().setId(request.getId()).setError(why).build();
  }
}
