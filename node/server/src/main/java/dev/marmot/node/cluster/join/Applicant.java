package dev.marmot.node.cluster.join;

import com.google.protobuf.ByteString;
import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.common.units.Backoff;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.StateDirectory;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.EnrollReply;
import dev.marmot.proto.v1.EnrollRequest;
import dev.marmot.raft.NodeId;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** A server that joins with a token. Confined to one thread. */
public final class Applicant {
  /** The first server may still be starting. */
  private static final Duration PATIENCE = Duration.ofSeconds(15);

  /** A member that accepts connections is at the right address, and may only be busy. */
  private static final Duration PATIENCE_ONCE_REACHED = Duration.ofMinutes(2);

  private final List<Address> members;
  private final JoinToken token;
  private final boolean witness;
  private final Consumer<String> retrying;
  private final JoinChannel.Answer offer;

  /**
   * Has the token checked and reads the settings; changes nothing.
   *
   * @param retrying told why an attempt has failed, when the reason is new
   */
  public Applicant(
      List<Address> members, JoinToken token, boolean witness, Consumer<String> retrying)
      throws InterruptedException {
    this.members = new ArrayList<>(members);
    this.token = token;
    this.witness = witness;
    this.retrying = retrying;
    this.offer = askPatiently(EnrollRequest.newBuilder());
    this.members.sort(Comparator.comparing(member -> !member.equals(offer.member())));
  }

  /** Returns the member that has answered. */
  public Address member() {
    return offer.member();
  }

  /** Returns the address of this machine that reaches the cluster. */
  public InetAddress localAddress() {
    return offer.from();
  }

  /** The size of the cluster's data; empty if its release does not say. */
  public Optional<Long> dataBytes() {
    return Optional.of(offer.reply())
        .filter(EnrollReply::hasDataBytes)
        .map(EnrollReply::getDataBytes);
  }

  public Map<String, String> settings() {
    return ClusterOptions.inherited(offer.reply().getSettingsMap(), witness);
  }

  /** Returns the names of the options that the cluster has, but does not pass on. */
  public List<String> required() {
    return witness ? List.of() : offer.reply().getRequiredList();
  }

  /**
   * Obtains an id and stores the credentials. A repetition gets the same id.
   *
   * @param replaced id of the member whose place it takes, or 0
   */
  public NodeId enroll(StateDirectory state, Address advertise, int replaced)
      throws IOException, GeneralSecurityException, InterruptedException {
    EnrollReply reply =
        askPatiently(
                EnrollRequest.newBuilder()
                    .setPublicKey(ByteString.copyFrom(state.publicKey()))
                    .setHost(advertise.host())
                    .setPort(advertise.port())
                    .setReplace(replaced))
            .reply();
    NodeId node = new NodeId(reply.getNode());
    state.saveServers(
        reply.getServersList()); // first, so that init never takes this CA for its own
    StateDirectory.write(state.certificates().authority(), reply.getAuthorities());
    if (!witness) {
      StateDirectory.write(state.authorityKey(), reply.getAuthorityKey());
    }
    StateDirectory.write(state.certificate(node), reply.getCertificate());
    var unused = new JoinRegistry(state.registry()).merge(reply.getRecords());
    return node;
  }

  private JoinChannel.Answer askPatiently(EnrollRequest.Builder request)
      throws InterruptedException {
    long began = System.nanoTime();
    Duration patience = PATIENCE;
    Set<String> reported = new HashSet<>();
    Backoff backoff = new Backoff(Duration.ofSeconds(2));
    while (true) {
      try {
        return ask(
            members, token.pin(), request.setToken(token.reveal()).setWitness(witness).build());
      } catch (ControlException e) {
        if (!(e.getCause() instanceof ConnectException)) {
          patience = PATIENCE_ONCE_REACHED;
        }
        if (e.kind() != Kind.UNAVAILABLE || System.nanoTime() - began > patience.toNanos()) {
          throw e;
        }
        String reason = String.valueOf(e.getMessage());
        if (reported.add(reason)) {
          retrying.accept(reason);
        }
        backoff.pause();
      }
    }
  }

  /**
   * Asks one member after the other, until one accepts or refuses for good. If none was reached,
   * the cause of the failure is a {@link ConnectException}.
   */
  static JoinChannel.Answer ask(List<Address> members, String pin, EnrollRequest request) {
    List<String> reasons = new ArrayList<>();
    List<ConnectException> unreached = new ArrayList<>();
    Kind kind = Kind.FAILED;
    for (Address member : members) {
      try {
        JoinChannel.Answer answer = JoinChannel.ask(member, pin, request);
        String refusal = answer.reply().getRefusal();
        if (refusal.isEmpty()) {
          return answer;
        }
        if (!answer.reply().getRetry()) {
          throw new ControlException(
              Kind.FORBIDDEN, "cannot get a certificate from " + member + ": " + refusal);
        }
        reasons.add(member + ": " + refusal);
        kind = Kind.UNAVAILABLE;
      } catch (IOException e) {
        if (e instanceof ConnectException refused) {
          unreached.add(refused);
        }
        reasons.add(member + ": " + e.getMessage());
        kind = Kind.UNAVAILABLE;
      } catch (GeneralSecurityException e) {
        reasons.add(member + ": " + e.getMessage());
      }
    }
    String message = "cannot get a certificate from " + String.join("; nor from ", reasons);
    throw unreached.isEmpty() || unreached.size() < members.size()
        ? new ControlException(kind, message)
        : new ControlException(kind, message, unreached.get(0));
  }
}
