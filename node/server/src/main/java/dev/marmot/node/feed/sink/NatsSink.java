package dev.marmot.node.feed.sink;

import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.raft.Failures;
import io.nats.client.AuthenticationException;
import io.nats.client.Connection;
import io.nats.client.ErrorListener;
import io.nats.client.JetStreamApiException;
import io.nats.client.JetStreamManagement;
import io.nats.client.Nats;
import io.nats.client.Options;
import io.nats.client.api.StreamConfiguration;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes each event as a message of a JetStream stream. Confined to one thread. */
final class NatsSink implements ChangeSink {
  static final BuiltIn KIND =
      new BuiltIn(
          Set.of("nats", "tls"),
          Set.of("subject", "stream", "shards", "replicas", "ca", "cert", "key"),
          NatsSink::new);

  private static final Logger log = LoggerFactory.getLogger(NatsSink.class);
  private static final String TOKEN = "([\\w-]+|\\{(cluster|table|shard)})";

  private final SinkSpec spec;
  private final SinkContext context;
  private final List<SinkServer> servers;
  private final SinkTls tls;
  private final String stream;
  private final int replicas;

  /** In order of preference; the stream decides among them. */
  private final List<NatsSubjects> choices;

  private @Nullable Connection connection;
  private @Nullable NatsPublisher publisher;

  private NatsSink(SinkSpec spec, SinkContext context) {
    if (spec.url().getAuthority() == null) {
      throw new IllegalArgumentException("must name a server, as in nats://localhost:4222");
    }
    this.spec = spec;
    this.context = context;
    this.servers =
        Stream.of(spec.url().getAuthority().split(",", -1))
            .map(server -> SinkServer.parse(server, usesTls(spec)))
            .toList();
    this.tls = SinkTls.of(spec, "tls");
    String cluster = NatsSubjects.token(context.cluster());
    this.stream =
        spec.matching(
            "stream", cluster + "-" + spec.name(), "[\\w-]+", "letters, digits and dashes");
    this.replicas = spec.count("replicas", 1);
    int shards = spec.count("shards", 8);
    this.choices =
        templates(spec)
            .map(template -> new NatsSubjects(template.replace("{cluster}", cluster), shards))
            .toList();
  }

  private static boolean usesTls(SinkSpec spec) {
    return spec.url().getScheme().equals("tls");
  }

  /** Two streams cannot share a subject, so only one sink of a cluster gets the plain default. */
  private static Stream<String> templates(SinkSpec spec) {
    return spec.options().containsKey("subject")
        ? Stream.of(
            spec.matching(
                "subject",
                "",
                TOKEN + "(\\." + TOKEN + ")*",
                "words, {cluster}, {table} and {shard}, separated by dots"))
        : Stream.of("marmot.{cluster}.{table}", "marmot-" + spec.name() + ".{cluster}.{table}");
  }

  @Override
  public void write(List<ChangeEvent> events) throws IOException, InterruptedException {
    if (events.isEmpty()) {
      return;
    }
    if (publisher == null) {
      connection = connect();
      try {
        NatsSubjects subjects = openStream(connection.jetStreamManagement());
        publisher = new NatsPublisher(connection, stream, subjects, context);
      } catch (JetStreamApiException e) {
        throw new IOException("cannot open the stream %s: %s".formatted(stream, e.getMessage()), e);
      }
    }
    publisher.publish(events);
  }

  private Connection connect() throws IOException, InterruptedException {
    Complaints complaints = new Complaints();
    Options options = options().errorListener(complaints).build();
    try {
      return Nats.connect(options);
    } catch (AuthenticationException e) {
      throw new IOException(
          "%s; set %s to its token, or to USER:PASSWORD"
              .formatted(e.getMessage(), spec.variable("SECRET")),
          e);
    } catch (IOException e) {
      throw new IOException(e.getMessage() + complaints.reason(), e);
    }
  }

  private Options.Builder options() throws IOException {
    Options.Builder options =
        Options.builder()
            .noReconnect() // the library would go on behind what was lost with the connection
            .ignoreDiscoveredServers() // a server names them before it has shown a certificate
            .connectionName("marmot-" + spec.name())
            .connectionTimeout(NatsPublisher.TIMEOUT);
    if (usesTls(spec)) {
      // In the default mode, the handshake sees an address in place of the host name.
      options
          .sslContext(tls.context())
          .dataPortType(HostCheckingPort.class.getName())
          .hostnameResolveMode(Options.HostnameResolveMode.HappyEyeballs);
    }
    for (SinkServer server : servers) {
      options.server(spec.url().getScheme() + "://" + server.authority());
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
    return options;
  }

  /**
   * Creates the stream if it is missing; an existing one stays as its owner made it.
   *
   * @return the subjects that lead into this stream, and no other
   */
  private NatsSubjects openStream(JetStreamManagement server)
      throws IOException, JetStreamApiException {
    boolean exists = server.getStreamNames().contains(stream);
    Set<String> others = new TreeSet<>();
    for (NatsSubjects choice : choices) {
      List<String> owners = server.getStreamNames(choice.wildcard());
      if (!exists && owners.isEmpty()) {
        server.addStream(
            StreamConfiguration.builder()
                .name(stream)
                .subjects(choice.wildcard())
                .replicas(replicas)
                .build());
        log.atInfo()
            .addKeyValue("stream", stream)
            .addKeyValue("subjects", choice.wildcard())
            .log("NATS stream created");
        return choice;
      }
      if (owners.contains(stream)) {
        return choice;
      }
      others.addAll(owners);
    }
    if (exists && others.isEmpty()) {
      return choices.get(0); // the server may map subjects; if it does not, publishing fails
    }
    String wanted = choices.get(0).wildcard();
    throw new IOException(
        exists
            ? "the stream %s does not take the subjects %s; add the sink again with that stream's subject, or with another stream"
                .formatted(stream, wanted)
            : "the subjects %s overlap with those of the stream %s; add the sink again with another subject, or with that stream"
                .formatted(wanted, String.join(" and ", others)));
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
    private final CompletableFuture<Exception> first = new CompletableFuture<>();

    @Override
    public void exceptionOccurred(Connection connection, Exception failure) {
      first.complete(failure);
    }

    /** Why connecting failed, which the library reports only here, and on another thread. */
    String reason() {
      Exception failure =
          first.completeOnTimeout(new TimeoutException("no answer"), 1, TimeUnit.SECONDS).join();
      return ": " + SinkTls.explain(failure).orElse(Failures.reason(failure));
    }

    @Override
    public void errorOccurred(Connection connection, String error) {
      log.atWarn().addKeyValue("reason", error).log("the NATS server reported an error");
    }
  }
}
