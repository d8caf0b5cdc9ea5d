package dev.marmot.node.feed.sink;

import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.raft.Failures;
import io.nats.client.Connection;
import io.nats.client.ErrorListener;
import io.nats.client.JetStream;
import io.nats.client.JetStreamApiException;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.api.PublishAck;
import io.nats.client.api.StreamConfiguration;
import io.nats.client.impl.Headers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes each event as a message of a JetStream stream. Confined to one thread.
 *
 * <p>Many messages are on their way at once. Each names the one before, so that the server stores
 * none behind one that it refused. That holds only once a message was new to it: until then they go
 * one by one.
 */
final class NatsSink implements ChangeSink {
  static final BuiltIn KIND =
      new BuiltIn(
          Set.of("nats", "tls"), Set.of("subject", "stream", "shards", "replicas"), NatsSink::new);

  private static final Logger log = LoggerFactory.getLogger(NatsSink.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final String TOKEN = "([\\w-]+|\\{(cluster|table|shard)})";
  private static final Pattern NOT_IN_TOKENS = Pattern.compile("[^\\w-]");

  private final SinkSpec spec;
  private final SinkContext context;
  private final String subject;
  private final String stream;
  private final int shards;
  private final int replicas;
  private @Nullable Connection connection;
  private boolean atEnd;

  private NatsSink(SinkSpec spec, SinkContext context) {
    if (spec.url().getAuthority() == null) {
      throw new IllegalArgumentException("must name a server, as in nats://localhost:4222");
    }
    this.spec = spec;
    this.context = context;
    this.subject =
        spec.matching(
                "subject",
                "marmot.{cluster}.{table}",
                TOKEN + "(\\." + TOKEN + ")*",
                "words, {cluster}, {table} and {shard}, separated by dots")
            .replace("{cluster}", token(context.cluster()));
    this.stream =
        spec.matching(
            "stream",
            token(context.cluster()) + "-" + spec.name(),
            "[\\w-]+",
            "letters, digits and dashes");
    this.shards = spec.count("shards", 8);
    this.replicas = spec.count("replicas", 1);
  }

  private static String token(String name) {
    return NOT_IN_TOKENS.matcher(name).replaceAll("_");
  }

  @Override
  public void write(List<ChangeEvent> events) throws IOException, InterruptedException {
    if (events.isEmpty()) {
      return;
    }
    try {
      if (connection == null) {
        connection = Nats.connect(options());
        createStream(connection);
      }
      publish(connection.jetStream(), events);
    } catch (JetStreamApiException | ExecutionException e) {
      throw new IOException(Failures.reason(e), e);
    } catch (TimeoutException | CancellationException e) {
      throw new IOException("the server does not confirm what is published", e);
    }
  }

  private Options options() {
    // The library would go on behind what was lost with the connection.
    Options.Builder options =
        Options.builder()
            .noReconnect()
            .connectionName("marmot-" + spec.name())
            .connectionTimeout(TIMEOUT)
            .errorListener(new Complaints());
    for (String server : spec.url().getAuthority().split(",", -1)) {
      options.server(spec.url().getScheme() + "://" + server);
    }
    context
        .secret()
        .map(secret -> secret.split(":", 2))
        .ifPresent(
            parts -> {
              if (parts.length == 2) {
                options.userInfo(parts[0], parts[1]);
              } else {
                options.token(parts[0].toCharArray());
              }
            });
    return options.build();
  }

  /** One that is there stays as its owner made it. */
  private void createStream(Connection to) throws IOException, JetStreamApiException {
    if (!to.jetStreamManagement().getStreamNames().contains(stream)) {
      to.jetStreamManagement()
          .addStream(
              StreamConfiguration.builder()
                  .name(stream)
                  .subjects(subject.replaceAll("\\{\\w+}", "*"))
                  .replicas(replicas)
                  .build());
    }
  }

  private void publish(JetStream to, List<ChangeEvent> events)
      throws ExecutionException, InterruptedException, TimeoutException {
    List<CompletableFuture<PublishAck>> answers = new ArrayList<>();
    String before = "";
    for (ChangeEvent event : events) {
      String id = context.series() + event.id();
      Headers headers = new Headers().put("Nats-Msg-Id", id);
      if (!answers.isEmpty()) {
        headers.put("Nats-Expected-Last-Msg-Id", before);
      }
      CompletableFuture<PublishAck> answer =
          to.publishAsync(subject(event), headers, event.json().toByteArray());
      if (atEnd) {
        answers.add(answer);
      } else {
        atEnd = !answer.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).isDuplicate();
      }
      before = id;
    }
    for (CompletableFuture<PublishAck> answer : answers) {
      answer.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private String subject(ChangeEvent event) {
    String table =
        switch (event.kind()) {
          case ROW -> token(event.table());
          case SCHEMA -> "_schema";
          case BEGIN, END -> "_transaction";
        };
    long shard =
        event.kind() == ChangeEvent.Kind.ROW
            ? 1 + Long.remainderUnsigned(event.keyHash(), shards)
            : 0;
    return subject.replace("{table}", table).replace("{shard}", Long.toString(shard));
  }

  @Override
  public void close() {
    try {
      if (connection != null) {
        connection.close();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** A connection that breaks is told by what is published; what the server complains of is not. */
  private static final class Complaints implements ErrorListener {
    @Override
    public void errorOccurred(Connection connection, String error) {
      log.atWarn().addKeyValue("reason", error).log("the NATS server reported an error");
    }
  }
}
