package dev.marmot.node.control.handler;

import dev.marmot.directory.DirectoryReplica;
import dev.marmot.node.common.replica.Replica;
import dev.marmot.proto.v1.DifferingTable;
import dev.marmot.proto.v1.DirectoryCheck;
import dev.marmot.proto.v1.VerifiedNode;
import dev.marmot.proto.v1.VerifyReply;
import dev.marmot.proto.v1.VerifyReport;
import dev.marmot.proto.v1.VerifyRequest;
import dev.marmot.raft.Failures;
import dev.marmot.raft.Member;
import dev.marmot.raft.RaftNode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Has every server read its files again, and compare them with the cluster's hashes. Immutable. */
record DirectoryVerifier(RaftNode raft, Replica replica) {
  CompletionStage<VerifyReply> verify(VerifyRequest request) {
    long start = System.nanoTime();
    Map<Member, CompletableFuture<DirectoryCheck>> checks = new LinkedHashMap<>();
    raft.servers()
        .forEach(server -> checks.put(server, DirectoryReplica.verify(raft.to(server.id()))));
    return CompletableFuture.allOf(checks.values().toArray(CompletableFuture<?>[]::new))
        .handle(
            (all, reportedBelow) ->
                VerifyReply.newBuilder()
                    .setReport(
                        report(checks)
                            .setTookMillis(
                                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start)))
                    .build());
  }

  private VerifyReport.Builder report(Map<Member, CompletableFuture<DirectoryCheck>> checks) {
    VerifyReport.Builder report =
        VerifyReport.newBuilder().setDirectory(true).setPosition(replica.position());
    SortedMap<String, DifferingTable.Builder> differences = new TreeMap<>();
    checks.forEach(
        (server, call) -> {
          int id = server.id().value();
          VerifiedNode.Builder node =
              report.addNodesBuilder().setNode(id).setAddress(server.address());
          try {
            DirectoryCheck check = call.join();
            node.setAnswered(true);
            report.setFiles(Math.max(report.getFiles(), check.getFiles()));
            for (String path : check.getDifferingList()) {
              differences
                  .computeIfAbsent(path, name -> DifferingTable.newBuilder().setTable(name))
                  .addDiffering(id);
            }
          } catch (CompletionException e) {
            node.setError(Failures.reason(e));
          }
        });
    differences.values().forEach(report::addDifferences);
    return report.setEqual(
        differences.isEmpty()
            && report.getNodesList().stream().allMatch(VerifiedNode::getAnswered));
  }
}
