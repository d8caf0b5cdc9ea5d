package dev.marmot.node.cluster.join;

import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.CertificateFolder;
import dev.marmot.node.common.trust.NodeName;
import dev.marmot.node.common.trust.NodeTls;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.RotateCaReply;
import dev.marmot.proto.v1.RotationReply;
import dev.marmot.proto.v1.RotationStep;
import dev.marmot.raft.Failures;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.file.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionException;

/**
 * Replaces the CA in three steps, each on all members before the next. A repetition begins with yet
 * another CA. Confined to one thread; blocks.
 */
record CaRotation(StateDirectory state, RegistryQuorum quorum, NodeTls tls) {
  private static final Duration CALL = Duration.ofSeconds(20);

  RotateCaReply run() {
    List<NodeId> members = members();
    Set<NodeId> running = quorum.exchangeWithMajority();
    for (NodeId node : members) {
      if (!running.contains(node)) {
        throw new ControlException(
            Kind.UNAVAILABLE,
            "cannot rotate the CA: node %1$d does not answer; start it, or if it is lost, replace it or run `marmot remove --node %1$d`"
                .formatted(node.value()));
      }
    }
    Path scratch = state.path().resolve("next-ca");
    try {
      FileTrees.delete(Files.createDirectories(scratch));
      try {
        rotate(members, new CertificateFolder(Files.createDirectory(scratch)));
      } finally {
        FileTrees.delete(scratch);
      }
    } catch (IOException | GeneralSecurityException | CompletionException e) {
      throw new ControlException(
          Kind.UNKNOWN_OUTCOME,
          "cannot finish the rotation of the CA: %s; the cluster works, but may still trust the former CA; repeat the command when all members run this version"
              .formatted(Failures.reason(e)),
          e);
    }
    return RotateCaReply.newBuilder()
        .addAllNodes(members.stream().map(NodeId::value).toList())
        .build();
  }

  private void rotate(List<NodeId> members, CertificateFolder next)
      throws IOException, GeneralSecurityException {
    next.init(Founder.CA_VALIDITY);
    RotationStep.Builder step =
        RotationStep.newBuilder().setAuthority(TextFiles.read(next.authority()));
    Set<NodeId> witnesses = new HashSet<>(quorum.raft().witnesses());
    for (NodeId node : members) {
      X509Certificate old = Authorities.certificates(call(node, step).getCertificate()).get(0);
      tls.check(new X509Certificate[] {old}, Optional.of(node));
      if (NodeName.isWitness(old)) {
        witnesses.add(node);
      }
      step.putCertificates(
          node.value(),
          witnesses.contains(node)
              ? next.renewed(old, CertificateRenewal.VALIDITY, NodeName.WITNESS)
              : next.renewed(old, CertificateRenewal.VALIDITY));
    }
    quorum.registry().records().getTokensList().stream()
        .filter(token -> !token.getRevoked())
        .forEach(token -> quorum.registry().add(token.toBuilder().setRevoked(true).build()));
    var unused = quorum.exchangeWithMajority();
    String key = TextFiles.read(next.key("ca"));
    for (RotationStep.Kind kind : List.of(RotationStep.Kind.USE, RotationStep.Kind.FINISH)) {
      if (!members().equals(members)) {
        throw new IOException("the members have changed");
      }
      for (NodeId node : members) {
        var unusedReply =
            call(node, step.setKind(kind).setAuthorityKey(witnesses.contains(node) ? "" : key));
      }
    }
  }

  private RotationReply call(NodeId node, RotationStep.Builder step) {
    return RotationSteps.ROTATE.call(quorum.raft().to(node), step.build(), CALL).join();
  }

  private List<NodeId> members() {
    return quorum.raft().members().stream().map(Member::id).sorted().toList();
  }
}
