package dev.marmot.node.cluster.witness;

import dev.marmot.proto.v1.LogFloor;
import dev.marmot.proto.v1.LogNeedsReply;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;

/**
 * What a witness may compact now. Immutable.
 *
 * @param floors by log; a log that is missing keeps everything
 * @param abandoned servers that lose entries which they need
 */
record RetentionPlan(Map<LogId, Floor> floors, Set<NodeId> abandoned) {
  /**
   * What is known of one voting server. Immutable.
   *
   * @param needs its newest report; empty if it has not answered since the witness started
   * @param wasAbandoned it has lost entries before and has not caught up since
   */
  record ServerReport(
      NodeId id, Optional<LogNeedsReply> needs, boolean reachable, boolean wasAbandoned) {
    long position() {
      return needs.map(LogNeedsReply::getPosition).orElse(-1L);
    }
  }

  /**
   * Keeps what any server needs. When the logs are full, it gives up the servers that are behind
   * the logs of the most advanced one, which can give them a snapshot.
   */
  static RetentionPlan of(List<ServerReport> servers, boolean full) {
    Optional<ServerReport> donor =
        servers.stream()
            .filter(ServerReport::reachable)
            .max(Comparator.comparingLong(ServerReport::position));
    long needed =
        donor.flatMap(ServerReport::needs).stream()
            .flatMap(needs -> needs.getFloorsMap().values().stream())
            .mapToLong(LogFloor::getPosition)
            .max()
            .orElse(-1);
    // A donor that waits for a snapshot itself cannot give one.
    boolean canDonate = donor.filter(server -> server.position() >= needed).isPresent();
    Set<NodeId> abandoned = new TreeSet<>();
    List<LogNeedsReply> kept = new ArrayList<>();
    for (ServerReport server : servers) {
      if (canDonate
          && server.position() < needed
          && (full || (server.wasAbandoned() && !server.reachable()))) {
        abandoned.add(server.id());
      } else {
        kept.add(server.needs().orElse(LogNeedsReply.getDefaultInstance()));
      }
    }
    return new RetentionPlan(lowest(kept), abandoned);
  }

  /** The lowest floor of each log that all reports name. */
  private static Map<LogId, Floor> lowest(List<LogNeedsReply> reports) {
    Map<LogId, Floor> floors = new HashMap<>();
    for (LogNeedsReply report : reports) {
      report
          .getFloorsMap()
          .forEach(
              (log, floor) ->
                  floors.merge(
                      new LogId(log),
                      new Floor(floor.getIndex(), floor.getPosition()),
                      BinaryOperator.minBy(
                          Comparator.comparingLong(Floor::index)
                              .thenComparingLong(Floor::position))));
    }
    floors
        .keySet()
        .removeIf(log -> reports.stream().anyMatch(report -> !report.containsFloors(log.number())));
    return floors;
  }
}
