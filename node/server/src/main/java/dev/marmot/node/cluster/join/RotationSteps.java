package dev.marmot.node.cluster.join;

import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.NodeTls;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.proto.v1.RotationReply;
import dev.marmot.proto.v1.RotationStep;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A member's part in a {@link CaRotation}. After any prefix of its writes, the node starts and
 * reaches all others. Confined to the thread that also renews its certificate.
 */
final class RotationSteps {
  static final PeerMethod<RotationStep, RotationReply> ROTATE =
      new PeerMethod<>("rotate-ca", RotationStep.parser(), RotationReply.parser());

  private final StateDirectory state;
  private final NodeId self;
  private final NodeTls tls;

  /** Only the rotation that has begun here last may go on. */
  private String pending = "";

  RotationSteps(StateDirectory state, NodeId self, NodeTls tls) {
    this.state = state;
    this.self = self;
    this.tls = tls;
  }

  Map.Entry<String, PeerHandler> handler(Executor thread) {
    return ROTATE.by(step -> CompletableFuture.supplyAsync(() -> take(step), thread));
  }

  RotationReply take(RotationStep step) {
    try {
      write(step);
      tls.reload()
          .ifPresent(
              why -> {
                throw new IllegalStateException(why);
              });
      return RotationReply.newBuilder()
          .setCertificate(TextFiles.read(state.certificate(self)))
          .build();
    } catch (IOException e) {
      throw new UncheckedIOException(FileFaults.advice(e), e);
    }
  }

  private void write(RotationStep step) throws IOException {
    Path file = state.certificates().authority();
    String trusted = TextFiles.read(file);
    String next = step.getAuthority();
    if (step.getKind() == RotationStep.Kind.TRUST) {
      pending = next;
      StateDirectory.write(file, trusted.stripTrailing() + "\n" + next);
    } else if (!pending.equals(next)) {
      throw new IllegalStateException("it has restarted, or another rotation has begun");
    } else if (step.getKind() == RotationStep.Kind.USE) {
      if (!step.getAuthorityKey().isEmpty()) {
        StateDirectory.write(state.authorityKey(), step.getAuthorityKey());
      }
      StateDirectory.write(file, next + trusted.replace(next, "")); // the first one signs
      StateDirectory.write(state.certificate(self), step.getCertificatesOrThrow(self.value()));
    } else {
      tls.succeed(Authorities.certificates(String.join("", step.getCertificatesMap().values())));
      StateDirectory.write(file, next);
    }
  }
}
