package dev.marmot.node.control.local;

import dev.marmot.node.config.Address;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One keep-alive connection to a {@link SampleApplication} or its proxy. Unlike Java's clients, it
 * never repeats a request by itself. Confined to one thread.
 */
public final class SampleClient implements AutoCloseable {
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final Pattern HEAD =
      Pattern.compile("(?is)HTTP/1.1 (\\d+).*\ncontent-length: (\\d+).*");

  private final Socket socket;
  private final InputStream in;

  /** A response. Immutable. */
  public record Answer(int status, String body) {
    public boolean isOk() {
      return status == HttpURLConnection.HTTP_OK;
    }

    /** The body of a successful response. */
    public String require() throws IOException {
      if (!isOk()) {
        throw new IOException(
            "cannot continue: a request failed with status %d: %s".formatted(status, body.strip()));
      }
      return body;
    }
  }

  public SampleClient(Address server) throws IOException {
    socket = new Socket(server.host(), server.port());
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(TIMEOUT_MILLIS);
    in = new BufferedInputStream(socket.getInputStream());
  }

  /** Makes a request without a body. */
  public Answer call(String method, String path) throws IOException {
    begin(method, path, 0);
    return answer();
  }

  /** Sends a head, and returns where the body goes. */
  public OutputStream begin(String method, String path, long bodyBytes) throws IOException {
    String head =
        method
            + " "
            + path
            + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: "
            + bodyBytes
            + "\r\n\r\n";
    socket.getOutputStream().write(head.getBytes(StandardCharsets.US_ASCII));
    return socket.getOutputStream();
  }

  /** Waits for the response. */
  public Answer answer() throws IOException {
    StringBuilder head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int next = in.read();
      if (next < 0) {
        throw new IOException("the connection closed before the response");
      }
      head.append((char) next);
    }
    Matcher parts = HEAD.matcher(head);
    if (!parts.matches()) {
      throw new IOException("cannot read the response " + head);
    }
    return new Answer(
        Integer.parseInt(parts.group(1)),
        new String(in.readNBytes(Integer.parseInt(parts.group(2))), StandardCharsets.UTF_8));
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
