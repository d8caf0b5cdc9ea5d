package dev.marmot.node;

import dev.marmot.node.backup.restore.Restorable;
import dev.marmot.node.backup.restore.RestoreCalls;
import dev.marmot.node.backup.restore.RestoreParts;
import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.cluster.peer.PeerWatch;
import dev.marmot.node.cluster.peer.PeerWatch.Peer;
import dev.marmot.node.common.calls.CallHandlers;
import dev.marmot.node.common.replica.WritableReplica;
import dev.marmot.node.common.replica.WriteFence;
import dev.marmot.node.common.runtime.LongWork;
import dev.marmot.node.config.ExecConfig;
import dev.marmot.node.config.ExecProgram;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.node.control.handler.Served;
import dev.marmot.node.control.metrics.Meters;
import dev.marmot.node.database.FileFence;
import dev.marmot.node.failover.exec.ApplicationCommand;
import dev.marmot.node.failover.exec.ApplicationMeters;
import dev.marmot.node.failover.exec.ApplicationPort;
import dev.marmot.node.failover.exec.ReleaseTrial;
import dev.marmot.node.failover.exec.Supervisor;
import dev.marmot.node.failover.maintenance.ApplicationCalls;
import dev.marmot.node.failover.maintenance.ApplicationControl;
import dev.marmot.node.failover.maintenance.Maintenance;
import dev.marmot.node.failover.maintenance.MaintenanceFile;
import dev.marmot.node.failover.maintenance.TrialFailover;
import dev.marmot.node.failover.primary.Primaries;
import dev.marmot.node.failover.primary.WriterRole;
import dev.marmot.proto.v1.ApplicationReport;
import dev.marmot.proto.v1.ControlGrpc;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.RaftNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Puts together the election of a primary and what runs around the application. Confined to the
 * thread that starts the node.
 */
final class Availability implements Served {
  private final NodeConfig config;
  private final Parts parts;
  private final WritableReplica replica;
  private final Primaries.Early early;
  private final ProxyAssembly proxy;
  private final MaintenanceFile maintenanceFile;
  private final CompletableFuture<Maintenance> maintenance = new CompletableFuture<>();
  private final CompletableFuture<RestoreCalls> restores = new CompletableFuture<>();
  private volatile Optional<Supervisor> supervised = Optional.empty();
  private volatile boolean untried;
  private volatile Optional<ExecProgram> program = Optional.empty();
  private volatile Optional<ReleaseTrial> trial = Optional.empty();

  Availability(NodeConfig config, Parts parts, WritableReplica replica, ProxyAssembly proxy)
      throws IOException {
    this.maintenanceFile = new MaintenanceFile(config.raft().directory());
    this.proxy = proxy;
    this.config = config;
    this.parts = parts;
    this.replica = replica;
    this.early = new Primaries.Early(config, replica);
  }

  /** What this node answers to other nodes. */
  Map<String, PeerHandler> handlers() {
    Map<String, PeerHandler> handlers = new HashMap<>(early.handlers());
    handlers.putAll(maintenanceFile.handlers());
    handlers.putAll(
        new ApplicationCalls(() -> supervised, proxy.upstream(), this::report).handlers());
    handlers.putAll(RestoreCalls.handlers(restores));
    return handlers;
  }

  private ApplicationReport report() {
    return ApplicationReport.newBuilder()
        .setRestoring(restores.isDone() && restores.join().isRestoring())
        .setEligible(early.later().isDone() && early.later().join().isEligible())
        .build();
  }

  /** Call before the replica starts. */
  Primaries start(RaftNode raft, Meters meters) {
    WriteFence fence = config.replicatesDirectory() ? WriteFence.NONE : new FileFence(config);
    Primaries primaries = parts.add(new Primaries(config, replica, raft, early.voter(), fence));
    early.later().complete(primaries);
    Maintenance hold =
        parts.add(
            new Maintenance(config.self(), maintenanceFile, raft, primaries, replica::position));
    maintenance.complete(hold);
    proxy.upstream().hold(hold);
    hold.start(() -> supervised.ifPresent(Supervisor::wake));
    config.availability().exec().ifPresent(exec -> supervise(exec, primaries, meters));
    primaries.start();
    return primaries;
  }

  /**
   * Adds the calls that stop the application and restore its data.
   *
   * @param history names this life of the cluster in a snapshot store
   */
  void addTo(
      CallHandlers handlers,
      RaftNode raft,
      Restorable data,
      Supplier<String> history,
      LongWork work)
      throws IOException {
    Primaries primaries = early.later().join();
    ApplicationControl applications =
        parts.add(new ApplicationControl(config.self(), raft, maintenance.join(), primaries));
    applications.addTo(handlers);
    handlers.on(
        ControlGrpc.getTrialFailoverMethod(),
        parts.add(new TrialFailover(config.self(), primaries, applications, work))::run);
    RestoreCalls calls =
        parts.add(
            new RestoreCalls(
                new RestoreParts(config, raft, primaries, applications, data, history), work));
    calls.addTo(handlers);
    restores.complete(calls);
  }

  /**
   * Tries a release that is new on this node, and watches the port of the application. Call before
   * the replica starts.
   */
  void tryRelease(RaftNode raft, PeerWatch peers, NodeDirectory directory) throws IOException {
    supervised.ifPresent(it -> it.port().watch(() -> otherServers(raft, peers)));
    Optional<String> release = config.availability().exec().flatMap(ExecConfig::release);
    if (release.isPresent()) {
      ReleaseTrial started =
          parts.add(
              new ReleaseTrial(
                  release.get(),
                  directory.release(),
                  new Trying(config.self(), early.later().join(), raft, peers, directory)));
      started.start(supervised.orElseThrow());
      trial = Optional.of(started);
    }
  }

  private List<ApplicationPort.Server> otherServers(RaftNode raft, PeerWatch peers) {
    return raft.servers().stream()
        .filter(server -> !server.id().equals(config.self()))
        .map(
            server ->
                new ApplicationPort.Server(
                    server.host(), peers.peer(server.id()).flatMap(Peer::summary)))
        .toList();
  }

  private record Trying(
      NodeId self, Primaries primaries, RaftNode raft, PeerWatch peers, NodeDirectory directory)
      implements ReleaseTrial.Surroundings {
    @Override
    public WriterRole role() {
      return primaries.view().role();
    }

    @Override
    public boolean isCandidate() {
      return primaries.isEligible();
    }

    @Override
    public List<NodeSummary> others() {
      return raft.servers().stream()
          .map(Member::id)
          .filter(id -> !id.equals(self))
          .flatMap(id -> peers.peer(id).stream())
          .filter(Peer::reachable)
          .flatMap(peer -> peer.summary().stream())
          .toList();
    }

    @Override
    public CompletionStage<?> takeOver() {
      return primaries.move(self.value());
    }

    @Override
    public void remember(String release) throws IOException {
      directory.release(release);
    }
  }

  /** Whether the application runs, or is about to. Thread-safe. */
  boolean applicationRuns() {
    return early.later().join().view().serving()
        || supervised.filter(it -> it.state() != Supervisor.State.STOPPED).isPresent();
  }

  /** Pauses the application, if one runs, and returns what resumes it. Thread-safe. */
  Runnable pauseApplication() {
    return supervised.map(Supervisor::pause).orElse(() -> {});
  }

  /** The ids of the application's processes. Thread-safe. */
  List<Long> applicationProcesses() {
    return supervised.map(Supervisor::processes).orElse(List.of());
  }

  @Override
  public List<String> warnings() {
    return Stream.of(
            trial.flatMap(ReleaseTrial::obstacle).map(List::of),
            supervised.map(Supervisor::warnings),
            Optional.of(maintenance.join().warnings()),
            Optional.of(proxy.warnings()),
            program
                .filter(ExecProgram::isMissing)
                .map(
                    any ->
                        List.of(
                            "this node cannot run the application: the program of --exec or --exec-before is missing; install it, and run `marmot primary trial`")))
        .flatMap(Optional::stream)
        .flatMap(List::stream)
        .toList();
  }

  @Override
  public void describe(NodeSummary.Builder summary) {
    supervised.ifPresent(it -> summary.setApplication(it.state().name()));
    supervised
        .flatMap(it -> proxy.upstream().address())
        .ifPresent(address -> summary.setApplicationAddress(address.toString()));
    summary.setBehindWebServer(supervised.filter(Supervisor::isBehindWebServer).isPresent());
    trial.ifPresent(it -> it.describe(summary));
    summary.setApplicationUntried(untried && early.later().join().isEligible());
    proxy.summary().ifPresent(summary::setProxy);
  }

  @Override
  public Optional<String> obstacle() {
    return trial.flatMap(ReleaseTrial::obstacle).or(() -> supervised.flatMap(Supervisor::obstacle));
  }

  /** Call before the proxy starts: it must finish its requests before the application stops. */
  private void supervise(ExecConfig exec, Primaries primaries, Meters meters) {
    ApplicationCommand command = new ApplicationCommand(exec, config);
    command.stopAbandoned();
    Supervisor supervisor =
        parts.add(
            new Supervisor(
                command,
                primaries,
                config.availability().election().lease(),
                new ApplicationMeters(meters.registry()),
                proxy.upstream()));
    primaries.standsUnless(supervisor.port()::obstacle);
    Path ran = config.raft().directory().resolve("application-ran");
    untried = !Files.exists(ran);
    program = exec.program();
    supervisor.onFirstRun(
        () -> {
          untried = false;
          try {
            Files.writeString(ran, "");
          } catch (IOException e) {
            throw new UncheckedIOException("cannot record that the application has run", e);
          }
        });
    if (exec.waits()) {
      supervisor.waitUntil(replica::hasCaughtUp);
    }
    supervisor.relaySignals();
    supervisor.start();
    supervised = Optional.of(supervisor);
  }
}
