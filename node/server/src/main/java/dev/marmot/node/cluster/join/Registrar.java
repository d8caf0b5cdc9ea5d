package dev.marmot.node.cluster.join;

import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.common.runtime.SingleJob;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import dev.marmot.raft.RaftOptions;
import dev.marmot.raft.Trust;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A running node's part in joins and renewals. It does nothing on a node without a state directory.
 * Thread-safe.
 */
public final class Registrar implements AutoCloseable {
  private static final Duration ROUND = Duration.ofSeconds(1);
  private static final Duration RENEWAL_CHECK = Duration.ofSeconds(10);
  private static final Duration RENEWAL_RETRY = Duration.ofMinutes(1);

  private final NodeConfig config;
  private final Optional<StateDirectory> state;
  private final ScheduledExecutorService thread;
  private final SingleJob rotation;
  private volatile @Nullable RegistryQuorum quorum;
  private volatile Supplier<OptionalLong> dataBytes = OptionalLong::empty;

  // Confined to the thread.
  private List<?> exchanged = List.of();
  private List<String> servers = List.of();
  private boolean certified;

  public Registrar(NodeConfig config) {
    this.config = config;
    this.state =
        StateDirectory.of(config.options()).filter(any -> config.security().tls().isPresent());
    this.thread = JobThread.open(config.self() + "-registrar");
    this.rotation =
        new SingleJob(config.self() + "-rotation", "rotate the CA", "it is being rotated");
  }

  /** Opens the Raft node, whose port then serves applicants too. */
  public RaftNode open(RaftOptions options, Function<RaftOptions, RaftNode> opener)
      throws IOException {
    if (state.isEmpty()) {
      return opener.apply(options);
    }
    StateDirectory directory = state.get();
    JoinRegistry registry = new JoinRegistry(directory.registry());
    Trust trust = options.trust();
    CertificateIssuer issuer =
        new CertificateIssuer(
            directory,
            config.options(),
            new CertificateIssuer.Cluster(this::quorum, this::opened),
            trust.removed(),
            () -> dataBytes.get());
    RaftNode raft =
        opener.apply(
            options.serving(
                Map.ofEntries(
                    RegistryQuorum.EXCHANGE.atOnce(registry::merge),
                    new RotationSteps(
                            directory, config.self(), config.security().tls().orElseThrow())
                        .handler(thread)),
                config.witness()
                    ? trust
                    : trust.serving(caller -> serve(caller, directory, issuer))));
    RegistryQuorum opened = new RegistryQuorum(registry, raft);
    quorum = opened;
    JobThread.repeat(
        thread, "recording the members", ROUND, ROUND, () -> follow(directory, opened));
    JobThread.repeat(
        thread,
        "renewing the certificate",
        RENEWAL_CHECK,
        () -> certified ? RENEWAL_CHECK : RENEWAL_RETRY,
        () -> certified = CertificateRenewal.renewIfDue(directory, config.self()));
    return raft;
  }

  private void serve(Socket caller, StateDirectory directory, CertificateIssuer issuer)
      throws IOException {
    try {
      JoinChannel.serve(
          caller,
          directory.authorityCertificate(),
          config.security().tls().orElseThrow().context(),
          request -> issuer.answer(request, caller.getInetAddress()));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IOException("the CA's certificate cannot be used: " + e.getMessage(), e);
    }
  }

  /**
   * Adds the calls about tokens to the control API.
   *
   * @param data the bytes of the application's data, which a new server compares with its own
   */
  public void addTo(CallHandlers handlers, LongSupplier data) {
    dataBytes = () -> OptionalLong.of(data.getAsLong());
    handlers
        .on(
            ControlGrpc.getRotateCaMethod(),
            request ->
                rotation.run(
                    () ->
                        new CaRotation(directory(), quorum(), config.security().tls().orElseThrow())
                            .run()))
        .atOnce(ControlGrpc.getCreateTokenMethod(), request -> tokens().create(request))
        .atOnce(ControlGrpc.getTokensMethod(), request -> tokens().list())
        .atOnce(ControlGrpc.getRevokeTokenMethod(), request -> tokens().revoke(request));
  }

  private TokenCalls tokens() {
    return new TokenCalls(directory(), quorum());
  }

  private StateDirectory directory() {
    return state.orElseThrow(
        () ->
            new ControlException(
                Kind.INVALID,
                "cannot use tokens or rotate the CA: this node was not set up by `marmot init` or `marmot join`; add a node with `marmot run --join`"));
  }

  private RegistryQuorum opened() {
    return Optional.ofNullable(quorum)
        .orElseThrow(
            () -> new ControlException(Kind.UNAVAILABLE, "the node is starting; try again"));
  }

  private RegistryQuorum quorum() {
    RegistryQuorum now = opened();
    if (!isMember(now.raft())) {
      throw new ControlException(
          Kind.UNAVAILABLE, "the node is starting or has no leader; try again");
    }
    return now;
  }

  /** Without a leader, its list of the members may be old or only that of its options. */
  private boolean isMember(RaftNode raft) {
    return raft.name(config.self()).equals(Optional.of(raft.name()))
        && raft.status().stream().limit(1).anyMatch(log -> log.leader().isPresent());
  }

  /**
   * Repeats an exchange until every member has the registry, since majorities change with the
   * members.
   */
  private void follow(StateDirectory directory, RegistryQuorum cluster) {
    RaftNode raft = cluster.raft();
    if (!isMember(raft)) {
      return;
    }
    try {
      Files.deleteIfExists(directory.replacing());
      List<String> others = serversExcept(raft, config.self());
      if (!others.isEmpty() && !others.equals(servers)) {
        directory.saveServers(others);
        servers = others;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<Optional<String>> members =
        raft.members().stream().map(member -> raft.name(member.id())).toList();
    List<?> now = List.of(members, cluster.registry().records());
    if (!now.equals(exchanged) && cluster.exchange().size() == members.size()) {
      exchanged = now;
    }
  }

  static List<String> serversExcept(RaftNode raft, NodeId node) {
    return raft.servers().stream()
        .filter(member -> !member.id().equals(node))
        .map(Member::address)
        .toList();
  }

  @Override
  public void close() {
    thread.shutdownNow();
    rotation.close();
  }
}
