package dev.marmot.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import dev.marmot.raft.PeerCallException.Arrival;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * One kind of call between nodes, with the types of its request and its reply. Immutable.
 *
 * @param name on the wire
 */
public record PeerMethod<Q extends MessageLite, R extends MessageLite>(
    String name, Parser<Q> requests, Parser<R> replies, Audience audience) {
  /** One for members only. */
  public PeerMethod(String name, Parser<Q> requests, Parser<R> replies) {
    this(name, requests, replies, Audience.MEMBERS);
  }

  /** The node that is called, however it is reached. */
  @FunctionalInterface
  public interface Callee {
    /** Fails after the timeout, with the reason in the message. */
    CompletionStage<ByteString> call(String method, ByteString request, Duration timeout);
  }

  /** Calls it. */
  public CompletableFuture<R> call(Callee callee, Q request, Duration timeout) {
    CompletableFuture<R> result = new CompletableFuture<>();
    var unused =
        callee
            .call(name, request.toByteString(), timeout)
            .whenComplete(
                (reply, failure) -> {
                  if (failure != null) {
                    result.completeExceptionally(failure);
                  } else {
                    read(reply, result);
                  }
                });
    return result;
  }

  private void read(ByteString reply, CompletableFuture<R> result) {
    try {
      result.complete(replies.parseFrom(reply));
    } catch (InvalidProtocolBufferException e) {
      result.completeExceptionally(
          new PeerCallException(
              "cannot call " + name,
              "the answer cannot be read: " + e.getMessage(),
              Arrival.UNKNOWN));
    }
  }

  /** How a node answers it: an entry for its {@link RaftOptions#handlers}. */
  public Map.Entry<String, PeerHandler> by(Function<Q, ? extends CompletionStage<R>> handler) {
    PeerHandler typed =
        bytes -> {
          try {
            return handler.apply(requests.parseFrom(bytes)).thenApply(MessageLite::toByteString);
          } catch (InvalidProtocolBufferException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
          }
        };
    return Map.entry(name, typed.to(audience));
  }

  /** The same for an answer that nobody has to wait for. */
  public Map.Entry<String, PeerHandler> atOnce(Function<Q, R> handler) {
    return by(request -> CompletableFuture.completedFuture(handler.apply(request)));
  }
}
