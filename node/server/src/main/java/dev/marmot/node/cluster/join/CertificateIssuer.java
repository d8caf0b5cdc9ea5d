package dev.marmot.node.cluster.join;

import dev.marmot.node.common.text.TextFiles;
import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.Guesses;
import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.common.trust.NodeName;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.proto.v1.EnrollReply;
import dev.marmot.proto.v1.EnrollRequest;
import dev.marmot.proto.v1.TokenStatus;
import dev.marmot.raft.Member;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.RaftNode;
import java.io.IOException;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.security.spec.X509EncodedKeySpec;
import java.time.Instant;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides on the requests of new servers, and of witnesses that renew. Thread-safe; calls block.
 */
final class CertificateIssuer {
  private static final Logger audit = LoggerFactory.getLogger("audit");
  private static final String NEW_TOKEN = "; run `marmot token create` on a server";

  private final StateDirectory state;
  private final Map<String, String> options;
  private final Cluster cluster;
  private final Predicate<NodeId> removed;
  private final Supplier<OptionalLong> dataBytes;
  private final Guesses guesses = new Guesses(System::nanoTime);

  /**
   * @param joined fails while this node has no leader
   * @param known its last members; the quorum may need a witness whose certificate has expired
   */
  record Cluster(Supplier<RegistryQuorum> joined, Supplier<RegistryQuorum> known) {
    RegistryQuorum quorum() {
      return joined.get();
    }

    Set<NodeId> witnesses() {
      return known.get().raft().witnesses();
    }
  }

  CertificateIssuer(
      StateDirectory state,
      Map<String, String> options,
      Cluster cluster,
      Predicate<NodeId> removed,
      Supplier<OptionalLong> dataBytes) {
    this.dataBytes = dataBytes;
    this.state = state;
    this.options = options;
    this.cluster = cluster;
    this.removed = removed;
  }

  EnrollReply answer(EnrollRequest request, InetAddress from) {
    if (!guesses.take(from)) {
      return EnrollReply.newBuilder()
          .setRefusal("too many attempts from this address have failed; wait a minute")
          .build();
    }
    EnrollReply reply = decide(request);
    boolean refused = !reply.getRefusal().isEmpty();
    // A renewal proves nothing about its caller, so it counts.
    if (request.getRenew().isEmpty() && (!refused || reply.getRetry())) {
      guesses.giveBack(from);
    }
    if (!reply.getRetry() && (refused || reply.getNode() > 0)) {
      audit
          .atInfo()
          .addKeyValue("from", from.getHostAddress())
          .addKeyValue(
              "outcome",
              refused ? "refused: " + reply.getRefusal() : "issued for node " + reply.getNode())
          .log("certificate requested");
    }
    return reply;
  }

  private EnrollReply decide(EnrollRequest request) {
    try {
      return request.getRenew().isEmpty() ? enroll(request) : renew(request.getRenew());
    } catch (ControlException | IOException e) {
      return EnrollReply.newBuilder()
          .setRefusal(String.valueOf(e.getMessage()))
          .setRetry(true)
          .build();
    } catch (IllegalArgumentException | GeneralSecurityException e) {
      return EnrollReply.newBuilder().setRefusal(String.valueOf(e.getMessage())).build();
    }
  }

  private EnrollReply enroll(EnrollRequest request) throws IOException, GeneralSecurityException {
    JoinToken token = JoinToken.parse(request.getToken());
    boolean limited = token.admitsOnlyWitness(state.authority());
    require(!limited || request.getWitness(), "the token admits only a witness; give --witness");
    require(
        limited || token.isFrom(state.authority()),
        "the token is wrong, or was changed when it was copied" + NEW_TOKEN);
    require(
        token.expires().isAfter(Instant.now()),
        "token %s expired at %s%s".formatted(token.id(), token.expires(), NEW_TOKEN));
    RegistryQuorum quorum = cluster.quorum();
    Set<NodeId> running = quorum.exchangeWithMajority();
    require(
        !quorum.registry().token(token.id()).map(TokenStatus::getRevoked).orElse(true),
        "token " + token.id() + " was revoked" + NEW_TOKEN);
    EnrollReply.Builder reply =
        EnrollReply.newBuilder()
            .putAllSettings(ClusterOptions.inherited(options, request.getWitness()))
            .addAllRequired(ClusterOptions.required(options));
    if (request.getPublicKey().isEmpty()) {
      dataBytes.get().ifPresent(reply::setDataBytes);
      return reply.build();
    }
    RaftNode raft = quorum.raft();
    checkPlace(request, raft, running);
    require(
        !limited
            || request.getReplace() == 0
            || raft.witnesses().contains(new NodeId(request.getReplace())),
        "the token can replace only a witness");
    PublicKey key = publicKey(request.getPublicKey().toByteArray());
    NodeId node =
        request.getReplace() > 0
            ? new NodeId(request.getReplace())
            : quorum.assign(
                request.getPublicKey(),
                id -> raft.name(new NodeId(id)).isPresent() || removed.test(new NodeId(id)));
    return reply
        .setNode(node.value())
        .setCertificate(certify(state, node, key, request.getHost(), request.getWitness()))
        .setAuthorities(TextFiles.read(state.certificates().authority()))
        .setAuthorityKey(request.getWitness() ? "" : TextFiles.read(state.authorityKey()))
        .addAllServers(Registrar.serversExcept(raft, node))
        .setRecords(quorum.registry().records())
        .build();
  }

  private static void checkPlace(EnrollRequest request, RaftNode raft, Set<NodeId> running) {
    int replaced = request.getReplace();
    if (replaced != 0) {
      require(
          raft.name(new NodeId(replaced)).isPresent(),
          "node %d is not a member, so it cannot be replaced; `marmot status` lists the members"
              .formatted(replaced));
      require(
          !running.contains(new NodeId(replaced)),
          "node %d is running; stop it before you replace it".formatted(replaced));
    }
    Address wanted = new Address(request.getHost(), request.getPort()).canonical();
    for (Member member : raft.members()) {
      require(
          member.id().value() == replaced
              || !new Address(member.host(), member.port()).canonical().equals(wanted),
          "node %d has the address %s; take its place with --replace %1$d, or give another --advertise"
              .formatted(member.id().value(), member.address()));
    }
  }

  static PublicKey publicKey(byte[] encoded) throws GeneralSecurityException {
    return KeyFactory.getInstance("EC").generatePublic(new X509EncodedKeySpec(encoded));
  }

  /**
   * A host that is called like a node is left out, since the certificate would pass for that node.
   */
  static String certify(
      StateDirectory state, NodeId node, PublicKey key, String host, boolean witness)
      throws GeneralSecurityException {
    return state
        .certificates()
        .certify(
            node,
            key,
            Stream.concat(
                    Stream.of(host).filter(it -> !it.matches("(?i)node-[0-9]+")),
                    Stream.of(NodeName.WITNESS).filter(it -> witness))
                .toList(),
            CertificateRenewal.VALIDITY);
  }

  /** The old certificate may have expired. The new one is useless without the same private key. */
  private EnrollReply renew(String certificate) throws GeneralSecurityException {
    X509Certificate old = Authorities.certificates(certificate).get(0);
    old.verify(state.authority().certificate().getPublicKey());
    NodeId node =
        cluster.witnesses().stream()
            .filter(
                id ->
                    old.getSubjectX500Principal().getName().equals("CN=" + NodeName.DEFAULT.of(id)))
            .findFirst()
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "the certificate is not that of a witness of this cluster; join again with a token"));
    return EnrollReply.newBuilder()
        .setNode(node.value())
        .setCertificate(
            state.certificates().renewed(old, CertificateRenewal.VALIDITY, NodeName.WITNESS))
        .build();
  }

  private static void require(boolean condition, String refusal) {
    if (!condition) {
      throw new IllegalArgumentException(refusal);
    }
  }
}
