package dev.marmot.node.feed.sink;

import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.raft.Failures;
import io.nats.client.Connection;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.api.PublishAck;
import io.nats.client.api.StreamConfiguration;
import io.nats.client.impl.Headers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Stores events in a JetStream stream, in order. Confined to one thread.
 *
 * <p>An event counts as stored only when this stream has answered with its sequence number. No
 * event can be stored before its predecessor: it is either sent after that answer, or
 * <i>chained</i>, so that the server takes it only directly behind its predecessor.
 *
 * <p>A replicated stream reports an id that it has refused as a duplicate of message 0 from
 * 2.10.24, and as error 10158 from 2.15. If the first copy was only slow, the stream gets the event
 * twice.
 *
 * <p>{@code Nats-Expected-Last-Sequence} cannot chain events: another publisher's message can take
 * the expected number, and the next event would then be stored after a gap.
 */
final class NatsPublisher {
  static final Duration TIMEOUT = Duration.ofSeconds(10);

  /** Fewer events do not repay the request that a chain needs first. */
  private static final int SHORTEST_CHAIN = 4;

  /** Retries use up an id every 20 seconds or so, and only within the stream's duplicate window. */
  private static final int MOST_IDS = 10_000;

  /** What a stream counts for a message besides its subject, headers and body. */
  private static final int RECORD_BYTES = 34;

  private static final int MESSAGE_TOO_LARGE = 10054;
  private static final int DUPLICATE_IN_PROCESS = 10158;

  private final Connection connection;
  private final JetStream jetStream;
  private final String stream;
  private final NatsSubjects subjects;
  private final SinkContext context;
  private StreamConfiguration configuration;

  private record Message(ChangeEvent event, String subject, Headers headers) {}

  NatsPublisher(Connection connection, String stream, NatsSubjects subjects, SinkContext context)
      throws IOException, JetStreamApiException {
    this.connection = connection;
    this.jetStream = connection.jetStream();
    this.stream = stream;
    this.subjects = subjects;
    this.context = context;
    this.configuration = connection.jetStreamManagement().getStreamInfo(stream).getConfiguration();
  }

  /**
   * @throws DeliveryException with the number of events that are stored
   */
  void publish(List<ChangeEvent> events) throws DeliveryException, InterruptedException {
    int stored = 0;
    try {
      boolean mayChain = events.size() >= SHORTEST_CHAIN && hasOneReplica();
      while (stored < events.size()) {
        boolean isNew = storeAlone(events.get(stored));
        stored++;
        if (isNew && mayChain) {
          stored += storeChained(events.get(stored - 1), events.subList(stored, events.size()));
          mayChain = false; // another publisher that breaks this chain would break the next one too
        }
      }
    } catch (IOException | JetStreamApiException e) {
      throw new DeliveryException(explain(e, events.get(stored)), stored, e);
    }
  }

  /**
   * Each replica checks a chain by itself, and one that has just caught up does not know the last
   * id. It would drop messages that the leader confirms. The owner can add replicas at any time.
   */
  private boolean hasOneReplica() throws IOException, JetStreamApiException {
    configuration = connection.jetStreamManagement().getStreamInfo(stream).getConfiguration();
    return configuration.getReplicas() == 1;
  }

  /**
   * A replicated stream remembers the id of a message that it has refused, and rejects that id for
   * its whole duplicate window. The event then takes the next id of a fixed series, in which a
   * later attempt finds it again.
   *
   * @return false if the stream had the event already
   */
  private boolean storeAlone(ChangeEvent event)
      throws IOException, JetStreamApiException, InterruptedException {
    for (int used = 0; used < MOST_IDS; used++) {
      Message message = message(event, used == 0 ? "" : "~" + used);
      if (!fitsConnection(message)) {
        throw new IOException(Oversized.advice(event, "the server's max_payload"));
      }
      if (!fitsStream(message)) {
        throw new IOException(Oversized.advice(event, "max_bytes of the stream " + stream));
      }
      try {
        PublishAck answer = await(send(message));
        if (answer.getSeqno() > 0) { // older servers report a used id as a duplicate of message 0
          return !answer.isDuplicate();
        }
      } catch (JetStreamApiException e) {
        if (e.getApiErrorCode() != DUPLICATE_IN_PROCESS) {
          throw e;
        }
      }
    }
    throw new IOException(
        "the stream %s calls event %s a duplicate, but has not stored it; shorten its duplicate_window"
            .formatted(stream, event.id()));
  }

  /**
   * Sends all at once.
   *
   * @return how many are stored; sending the next one alone stores it, or reports the refusal
   */
  private int storeChained(ChangeEvent previous, List<ChangeEvent> events)
      throws IOException, InterruptedException {
    List<CompletableFuture<PublishAck>> answers = new ArrayList<>();
    String previousId = id(previous);
    for (ChangeEvent event : events) {
      Message message = message(event, "");
      message.headers().put("Nats-Expected-Last-Msg-Id", previousId);
      if (!fitsConnection(message) || !fitsStream(message)) {
        break;
      }
      answers.add(send(message));
      previousId = message.headers().getFirst("Nats-Msg-Id");
    }
    int stored = 0;
    try {
      while (stored < answers.size() && await(answers.get(stored)).getSeqno() > 0) {
        stored++;
      }
      return stored;
    } catch (JetStreamApiException refused) {
      return stored;
    }
  }

  private String id(ChangeEvent event) {
    return context.key(event.id(), event.json().toByteArray());
  }

  private Message message(ChangeEvent event, String idSuffix) {
    return new Message(
        event, subjects.of(event), new Headers().put("Nats-Msg-Id", id(event) + idSuffix));
  }

  private static long size(Message message) {
    return (long) message.headers().serializedLength() + message.event().json().size();
  }

  private boolean fitsConnection(Message message) {
    return size(message) <= connection.getMaxPayload();
  }

  /** A stream that discards old messages confirms a larger one, and drops it at once. */
  private boolean fitsStream(Message message) {
    return configuration.getMaxBytes() <= 0
        || size(message) + message.subject().length() + RECORD_BYTES <= configuration.getMaxBytes();
  }

  private CompletableFuture<PublishAck> send(Message message) {
    return jetStream.publishAsync(
        message.subject(), message.headers(), message.event().json().toByteArray());
  }

  private PublishAck await(CompletableFuture<PublishAck> sent)
      throws IOException, JetStreamApiException, InterruptedException {
    PublishAck answer;
    try {
      answer = sent.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      Throwable cause = Failures.root(e);
      if (cause.getCause() instanceof JetStreamApiException refusal) {
        throw refusal;
      }
      throw new IOException(Failures.reason(e), e);
    } catch (TimeoutException | CancellationException e) {
      throw new IOException("the server does not confirm what is published", e);
    }
    if (!stream.equals(answer.getStream())) {
      throw new IOException(
          "the stream %s took an event for the stream %s; give all subjects of %s to the latter"
              .formatted(answer.getStream(), stream, subjects.wildcard()));
    }
    return answer;
  }

  private String explain(Exception failure, ChangeEvent event) {
    String reason = Failures.reason(failure);
    if (failure instanceof JetStreamApiException refusal) {
      return refusal.getApiErrorCode() == MESSAGE_TOO_LARGE
          ? Oversized.advice(event, "max_msg_size of the stream " + stream)
          : "the stream %s refuses events: %s; check its state and limits"
              .formatted(stream, reason);
    }
    return reason.contains("No Responders")
        ? "%s; check that the stream %s is up and takes the subjects %s"
            .formatted(reason, stream, subjects.wildcard())
        : reason;
  }
}
