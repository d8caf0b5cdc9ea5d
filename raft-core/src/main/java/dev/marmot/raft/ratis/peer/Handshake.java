package dev.marmot.raft.ratis.peer;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.PeerHello;
import dev.marmot.proto.v1.PeerReply;
import dev.marmot.proto.v1.PeerRequest;
import dev.marmot.raft.ClusterSecret;
import dev.marmot.raft.LocalSockets;
import dev.marmot.raft.NodeId;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.raft.Trust;
import dev.marmot.raft.ratis.peer.SecretProof.End;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/**
 * The beginning of a connection between nodes, at either end: TLS, the greeting, the proofs of the
 * cluster secret (docs/internals/decisions.md#trust). No call is read or sent before it is over.
 * Confined to the thread that begins the connection; that one closes the socket when it fails.
 */
final class Handshake {
  /** A node that is up greets at once, unless its machine is overloaded. */
  static final int MILLIS = 5000;

  /** The first byte of TLS: RFC 8446, section 5.1. */
  private static final int TLS_RECORD = 22;

  private static final String SAME_SECRET = "give all nodes the same cluster secret";
  private static final String SAME_TLS =
      "give tls-cert, tls-key and tls-ca to all nodes or to none";

  private static final String SAME_VERSION =
      "stop all nodes of the older version, and start them with the newer one";

  private final Socket socket;
  private final Trust trust;

  /** What the other end has shown: its certificates, and which secret it knows. */
  private X509Certificate[] chain = {};

  private byte[] key = {};

  /** A caller that has proved who it is. */
  record Accepted(Wire wire, PeerHello hello, Predicate<String> mayCall) {}

  Handshake(Socket socket, Trust trust) throws IOException {
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(MILLIS);
    this.socket = socket;
    this.trust = trust;
  }

  /** The node that a caller says it is. */
  static Optional<NodeId> caller(PeerHello hello) {
    return hello.getCaller() > 0 ? Optional.of(new NodeId(hello.getCaller())) : Optional.empty();
  }

  /**
   * As the end that has connected.
   *
   * @param callee who has to be there; empty when any node will do
   */
  Wire call(PeerHello introduction, Optional<NodeId> callee) throws IOException {
    PeerHello hello =
        trust.secret().isEmpty()
            ? introduction
            : introduction.toBuilder().setNonce(SecretProof.nonce()).build();
    try {
      Wire wire =
          trust.asksForProof()
              ? secure(factory().createSocket(socket, null, socket.getPort(), false))
              : plain(socket.getInputStream());
      checkCertificate(callee);
      wire.greet(hello);
      PeerReply greeting = wire.greeted(PeerReply.parser());
      ByteString challenge = body(greeting);
      checkLocalUser("it"); // a socket has an owner only once it is accepted
      checkFormat("its version", greeting.getFormat());
      if (trust.secret().isPresent()) {
        prove(
            wire, new SecretProof(hello, challenge, channel(() -> chain[0])), trust.secret().get());
      }
      return trusted(wire, callee);
    } catch (SSLException e) {
      throw explained(e);
    }
  }

  private void prove(Wire wire, SecretProof proof, ClusterSecret secret) throws IOException {
    if (proof.challenge().isEmpty()) {
      throw new DistrustException("it has no cluster secret; " + SAME_SECRET);
    }
    key = secret.keys().get(0);
    wire.write(PeerRequest.newBuilder().setBody(proof.of(End.CALLER, key)).build());
    wire.flush();
    if (!proof.holds(End.CALLEE, key, body(wire.read(PeerReply.parser())))) {
      throw new DistrustException("it does not know the cluster secret; " + SAME_SECRET);
    }
  }

  private static ByteString body(PeerReply reply) throws DistrustException {
    if (reply.hasError()) {
      throw new DistrustException(
          "it refuses this node: " + reply.getError().replaceAll("\\p{Cc}", "?"));
    }
    return reply.getBody();
  }

  /**
   * As the end that was connected to. A caller that is refused is told why.
   *
   * @return empty if the caller is an applicant, who has been served
   */
  Optional<Accepted> answer() throws IOException {
    PushbackInputStream in = new PushbackInputStream(socket.getInputStream());
    int first = in.read();
    if (first < 0) {
      throw new EOFException();
    }
    if (first == Trust.Applicants.MARK && trust.applicants().isPresent()) {
      trust.applicants().get().serve(socket);
      return Optional.empty();
    }
    return Optional.of(answer(first, in));
  }

  private Accepted answer(int first, PushbackInputStream in) throws IOException {
    in.unread(first);
    if (first != TLS_RECORD) {
      return answer(plain(in), false);
    }
    if (!trust.asksForProof()) {
      throw refuse(
          plain(in), "the caller speaks TLS, the node that it calls does not; " + SAME_TLS);
    }
    try {
      return answer(
          secure(
              factory()
                  .createSocket(socket, new ByteArrayInputStream(new byte[] {TLS_RECORD}), false)),
          true);
    } catch (SSLException e) {
      throw explained(e);
    }
  }

  private Accepted answer(Wire wire, boolean encrypted) throws IOException {
    PeerHello hello = wire.greeted(PeerHello.parser());
    try {
      checkCaller(hello, encrypted);
    } catch (DistrustException e) {
      throw refuse(wire, String.valueOf(e.getMessage()));
    }
    if (trust.secret().isPresent()) {
      ClusterSecret secret = trust.secret().get();
      demand(
          wire, new SecretProof(hello, SecretProof.nonce(), channel(secret::certificate)), secret);
    } else {
      wire.greet(welcome().build());
    }
    return new Accepted(
        trusted(wire, caller(hello)),
        hello,
        method -> trust.tls().map(tls -> tls.allows(chain, method)).orElse(true));
  }

  /** What the proofs of the secret cover of the connection. */
  private ByteString channel(Supplier<X509Certificate> callee) {
    return trust.tls().isPresent()
        ? ByteString.EMPTY
        : ByteString.copyFrom(callee.get().getPublicKey().getEncoded());
  }

  private void checkCaller(PeerHello hello, boolean encrypted) throws IOException {
    if (trust.tls().isPresent() && !encrypted) {
      throw new DistrustException(
          "the caller speaks plain text, the node that it calls TLS only; " + SAME_TLS);
    }
    if (trust.secret().isPresent() && hello.getNonce().isEmpty()) {
      throw new DistrustException("the caller has no cluster secret; " + SAME_SECRET);
    }
    if (trust.secret().isPresent() && !encrypted) {
      throw new DistrustException(
          "the caller is too old to encrypt with the secret; " + SAME_VERSION);
    }
    if (trust.asksForProof() && caller(hello).isEmpty()) {
      throw new DistrustException("the caller does not say which node it is");
    }
    checkCertificate(caller(hello));
    checkLocalUser("the caller");
    checkFormat("the caller's version", hello.getFormat());
  }

  /** Any user of this machine can call a loopback port, or take that of a node which is down. */
  private void checkLocalUser(String who) throws IOException {
    boolean loopback =
        socket.getLocalAddress().isLoopbackAddress() || socket.getInetAddress().isLoopbackAddress();
    if (!loopback || trust.asksForProof() || trust.insecure()) {
      return;
    }
    OptionalInt user;
    try {
      user =
          LocalSockets.peer(
              new InetSocketAddress(socket.getLocalAddress(), socket.getLocalPort()),
              new InetSocketAddress(socket.getInetAddress(), socket.getPort()));
    } catch (IOException e) {
      throw new DistrustException(
          "cannot read %s to tell local users apart; %s".formatted(e.getMessage(), SAME_SECRET), e);
    }
    int uid = user.orElseThrow(EOFException::new);
    if (!LocalSockets.isSelfOrRoot(uid)) {
      throw new DistrustException(
          "%s runs as another user (%s); run all nodes as one user, or %s"
              .formatted(who, Integer.toUnsignedString(uid), SAME_SECRET));
    }
  }

  private static void checkFormat(String whose, int format) throws DistrustException {
    if (format != PeerIdentity.FORMAT) {
      throw new DistrustException(
          "%s is incompatible: it is too %s to run beside a node of format %d; %s"
              .formatted(
                  whose,
                  format < PeerIdentity.FORMAT ? "old" : "new",
                  PeerIdentity.FORMAT,
                  SAME_VERSION));
    }
  }

  private static PeerReply.Builder welcome() {
    return PeerReply.newBuilder().setFormat(PeerIdentity.FORMAT);
  }

  /** The caller proves first, so that a stranger gets nothing on which to try guesses. */
  private void demand(Wire wire, SecretProof proof, ClusterSecret secret) throws IOException {
    wire.greet(welcome().setBody(proof.challenge()).build());
    ByteString given = wire.read(PeerRequest.parser()).getBody();
    Optional<byte[]> known =
        secret.keys().stream().filter(one -> proof.holds(End.CALLER, one, given)).findFirst();
    String why = "the caller has another cluster secret; " + SAME_SECRET;
    PeerReply.Builder reply = PeerReply.newBuilder();
    known.ifPresentOrElse(
        one -> reply.setBody(proof.of(End.CALLEE, one)), () -> reply.setError(why));
    wire.write(reply.build());
    wire.flush();
    key = known.orElseThrow(() -> new DistrustException(why));
  }

  private static DistrustException refuse(Wire wire, String why) throws IOException {
    wire.greet(PeerReply.newBuilder().setError(why).build());
    return new DistrustException(why);
  }

  private Wire plain(InputStream in) throws IOException {
    return new Wire(socket, in, socket.getOutputStream());
  }

  private SSLSocketFactory factory() {
    return trust
        .tls()
        .map(Trust.Tls::context)
        .orElseGet(() -> trust.secret().orElseThrow().context())
        .getSocketFactory();
  }

  private Wire secure(Socket layered) throws IOException {
    SSLSocket tls = (SSLSocket) layered;
    tls.setEnabledProtocols(new String[] {"TLSv1.3"});
    tls.setEnabledCipherSuites(chaChaFirst(tls.getEnabledCipherSuites()));
    tls.setNeedClientAuth(trust.tls().isPresent());
    tls.startHandshake();
    if (tls.getUseClientMode() || tls.getNeedClientAuth()) {
      chain =
          Stream.of(tls.getSession().getPeerCertificates())
              .map(X509Certificate.class::cast)
              .toArray(X509Certificate[]::new);
    }
    return new Wire(socket, tls.getInputStream(), tls.getOutputStream());
  }

  /**
   * The launcher turns off Java's optimizing compiler, without which AES has no hardware support
   * and is several times slower.
   */
  private static String[] chaChaFirst(String[] suites) {
    return Stream.of(suites)
        .sorted(Comparator.comparing(suite -> !suite.contains("CHACHA20")))
        .toArray(String[]::new);
  }

  /** A connection lasts for months; what it began with may expire, or be withdrawn. */
  private Wire trusted(Wire wire, Optional<NodeId> other) {
    wire.trustWhile(
        () -> {
          checkCertificate(other);
          if (trust.secret().isPresent()
              && trust.secret().get().keys().stream().noneMatch(one -> Arrays.equals(one, key))) {
            throw new DistrustException("the cluster secret has changed");
          }
        });
    return wire;
  }

  private void checkCertificate(Optional<NodeId> other) throws DistrustException {
    try {
      if (trust.tls().isPresent()) {
        trust.tls().get().check(chain, other);
      }
    } catch (CertificateException e) {
      throw new DistrustException(String.valueOf(e.getMessage()), e);
    }
  }

  /** Java reports a connection that merely broke as a failure of TLS, too. */
  private IOException explained(SSLException failure) {
    if (failure.getCause() instanceof IOException broken && !(broken instanceof SSLException)) {
      return broken;
    }
    String what = String.valueOf(failure.getMessage());
    if (what.contains("nrecognized")) {
      return new DistrustException(
          trust.tls().isPresent()
              ? "it does not speak TLS; " + SAME_TLS
              : "it has no cluster secret, or is too old to encrypt with it; %s, or %s"
                  .formatted(SAME_SECRET, SAME_VERSION),
          failure);
    }
    return new DistrustException(
        "TLS failed (%s); %s"
            .formatted(
                what.substring(what.lastIndexOf(": ") + 1).strip(),
                trust.tls().isPresent()
                    ? "both nodes need a valid certificate of an authority in the other's tls-ca"
                    : SAME_TLS),
        failure);
  }
}
