package dev.marmot.node.failover.maintenance;

import dev.marmot.node.failover.exec.Supervisor;
import dev.marmot.node.failover.proxy.Upstream;
import dev.marmot.proto.v1.ApplicationLogsReply;
import dev.marmot.proto.v1.ApplicationOrder;
import dev.marmot.proto.v1.ApplicationReport;
import dev.marmot.proto.v1.OutputRequest;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The calls between servers about their applications, and this node's answers. Thread-safe. */
public final class ApplicationCalls {
  static final PeerMethod<ApplicationOrder, ApplicationReport> APPLICATION =
      new PeerMethod<>("application", ApplicationOrder.parser(), ApplicationReport.parser());
  static final PeerMethod<OutputRequest, ApplicationLogsReply> OUTPUT =
      new PeerMethod<>("application-output", OutputRequest.parser(), ApplicationLogsReply.parser());

  private final Supplier<Optional<Supervisor>> supervisor;
  private final Upstream upstream;
  private final Supplier<ApplicationReport> node;

  /**
   * @param node the fields of a report that the supervisor does not know
   */
  public ApplicationCalls(
      Supplier<Optional<Supervisor>> supervisor,
      Upstream upstream,
      Supplier<ApplicationReport> node) {
    this.supervisor = supervisor;
    this.upstream = upstream;
    this.node = node;
  }

  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(APPLICATION.by(this::answer), OUTPUT.atOnce(this::output));
  }

  private CompletionStage<ApplicationReport> answer(ApplicationOrder order) {
    if (!order.getHalt()) {
      return CompletableFuture.completedFuture(report(List.of()));
    }
    return supervisor
        .get()
        .map(it -> it.halt().thenApply(stop -> report(stop.texts())))
        .orElseGet(() -> upstream.drain().thenApply(drained -> report(List.of())));
  }

  private ApplicationReport report(List<String> warnings) {
    return supervisor
        .get()
        .map(Supervisor::report)
        .orElseGet(ApplicationReport::newBuilder)
        .mergeFrom(node.get())
        .addAllWarnings(warnings)
        .build();
  }

  private ApplicationLogsReply output(OutputRequest request) {
    return ApplicationLogsReply.newBuilder()
        .addAllLines(
            supervisor.get().map(it -> it.output(request.getAfterMicros())).orElse(List.of()))
        .build();
  }
}
