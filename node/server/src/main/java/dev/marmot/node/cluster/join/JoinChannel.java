package dev.marmot.node.cluster.join;

import dev.marmot.node.common.trust.Authorities;
import dev.marmot.node.common.trust.JoinToken;
import dev.marmot.node.common.trust.NodeName;
import dev.marmot.node.config.Address;
import dev.marmot.proto.v1.EnrollReply;
import dev.marmot.proto.v1.EnrollRequest;
import dev.marmot.raft.NetworkFaults;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;

/**
 * One request and its reply on the Raft port, from a server without a certificate. The member first
 * sends its CA's certificate, and the applicant starts TLS only if that has the pinned hash.
 * Stateless.
 */
final class JoinChannel {
  /** As long as a node's greeting, so that a node without tokens refuses it at once. */
  private static final byte[] GREETING = "Join v1 \r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  /** A member hangs up on a slow exchange, at the earliest after this time. That is no refusal. */
  private static final Duration MEMBER_TIMEOUT = Duration.ofSeconds(5);

  private static final int CONNECT_MILLIS = 3_000;
  private static final int REPLY_MILLIS = 12_000;
  private static final int MOST_UNTRUSTED_BYTES = 16 << 10;
  private static final int MOST_REPLY_BYTES = 4 << 20;

  private JoinChannel() {}

  /**
   * A member's reply.
   *
   * @param from the address of this machine that reaches the member
   */
  record Answer(EnrollReply reply, Address member, InetAddress from) {}

  static Socket connect(Address member) throws IOException {
    Socket socket = new Socket();
    try {
      socket.connect(new InetSocketAddress(member.host(), member.port()), CONNECT_MILLIS);
      socket.setSoTimeout(REPLY_MILLIS);
      return socket;
    } catch (IOException e) {
      socket.close();
      ConnectException failure =
          new ConnectException(
              NetworkFaults.unresolved(e)
                  ? NetworkFaults.unknownHost(member.host())
                  : e.getMessage() + "; check that a server runs there and that its port is open");
      failure.initCause(e);
      throw failure;
    }
  }

  /**
   * Sends a request.
   *
   * @throws ConnectException if nothing accepts the connection
   * @throws IOException if another attempt may succeed
   * @throws GeneralSecurityException if no member of the pinned cluster is there; nothing was sent
   */
  static Answer ask(Address member, String pin, EnrollRequest request)
      throws IOException, GeneralSecurityException {
    long began = System.nanoTime();
    Socket socket = connect(member);
    try (socket) {
      socket.getOutputStream().write(GREETING);
      SSLContext context =
          Authorities.context(Optional.empty(), Optional.of(pinned(socket, pin, began)));
      SSLSocket tls =
          (SSLSocket) context.getSocketFactory().createSocket(socket, null, member.port(), false);
      shakeHands(tls);
      if (NodeName.isWitness((X509Certificate) tls.getSession().getPeerCertificates()[0])) {
        throw new CertificateException(
            "it has the certificate of a witness, so the token was not sent; give the address of a server");
      }
      write(tls, request.toByteArray());
      return new Answer(
          EnrollReply.parseFrom(read(tls, MOST_REPLY_BYTES)), member, socket.getLocalAddress());
    } catch (IOException e) {
      throw new IOException(explain(e), e);
    }
  }

  /** Java reports a connection that merely broke as a failure of TLS, too. */
  private static String explain(IOException failure) {
    String text =
        "it accepted the connection, but the exchange broke off (%s); one of the two servers may be overloaded or restarting, so try again";
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateExpiredException
          || cause instanceof CertificateNotYetValidException) {
        return "its certificate is not valid now (%s); check the clocks of both servers"
            .formatted(cause.getMessage());
      }
      if (cause instanceof CertificateException) {
        text = "its certificate is not trusted (%s); check tls-cert and tls-ca on that server";
      }
    }
    return text.formatted(Objects.requireNonNullElse(failure.getMessage(), "it hung up"));
  }

  private static Authorities pinned(Socket socket, String pin, long began)
      throws IOException, GeneralSecurityException {
    byte[] authority;
    try {
      authority = read(socket, MOST_UNTRUSTED_BYTES);
    } catch (EOFException | ProtocolException e) {
      if (e instanceof EOFException && System.nanoTime() - began >= MEMBER_TIMEOUT.toNanos()) {
        throw e;
      }
      throw new CertificateException(
          "it accepts no join tokens; give the Raft address of a server, not a witness, that was set up with `marmot init` or `marmot join`",
          e);
    }
    if (!JoinToken.pinOf(authority).equals(pin)) {
      throw new CertificateException(
          "its CA is not the one that the token pins, so the token was not sent; the token is mistyped or of another cluster, or the address is wrong");
    }
    return Authorities.of(
        List.of(
            (X509Certificate)
                CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(authority))));
  }

  /** Answers a connection whose first byte has been read. */
  static void serve(
      Socket socket,
      byte[] authority,
      SSLContext context,
      Function<EnrollRequest, EnrollReply> handler)
      throws IOException {
    if (!Arrays.equals(
        socket.getInputStream().readNBytes(GREETING.length - 1),
        Arrays.copyOfRange(GREETING, 1, GREETING.length))) {
      throw new ProtocolException("an unknown greeting");
    }
    write(socket, authority);
    SSLSocket tls = (SSLSocket) context.getSocketFactory().createSocket(socket, null, false);
    shakeHands(tls);
    write(
        tls, handler.apply(EnrollRequest.parseFrom(read(tls, MOST_UNTRUSTED_BYTES))).toByteArray());
  }

  private static void shakeHands(SSLSocket tls) throws IOException {
    tls.setEnabledProtocols(new String[] {"TLSv1.3"});
    tls.startHandshake();
  }

  private static void write(Socket socket, byte[] message) throws IOException {
    socket
        .getOutputStream()
        .write(
            ByteBuffer.allocate(Integer.BYTES + message.length)
                .putInt(message.length)
                .put(message)
                .array());
  }

  private static byte[] read(Socket socket, int mostBytes) throws IOException {
    DataInputStream in = new DataInputStream(socket.getInputStream());
    int size = in.readInt();
    if (size < 0 || size > mostBytes) {
      throw new ProtocolException("a message of %d bytes".formatted(size));
    }
    byte[] message = new byte[size];
    in.readFully(message);
    return message;
  }
}
