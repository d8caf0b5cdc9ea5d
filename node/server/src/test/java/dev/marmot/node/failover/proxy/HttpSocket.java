package dev.marmot.node.failover.proxy;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** One end of an HTTP connection, byte by byte. A line feed in a text stands for CR LF. */
final class HttpSocket implements AutoCloseable {
  static final int PATIENCE_MILLIS = 15_000;
  private final Socket socket;
  final InputStream in;
  final OutputStream out;

  HttpSocket(Socket socket) throws IOException {
    this.socket = socket;
    socket.setSoTimeout(PATIENCE_MILLIS);
    socket.setTcpNoDelay(true);
    in = new BufferedInputStream(socket.getInputStream());
    out = socket.getOutputStream();
  }

  HttpSocket send(String text) throws IOException {
    out.write(text.replace("\n", "\r\n").getBytes(StandardCharsets.ISO_8859_1));
    return this;
  }

  /** Leaves line feeds as they are. */
  HttpSocket sendBare(String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.ISO_8859_1));
    return this;
  }

  HttpSocket endOutput() throws IOException {
    socket.shutdownOutput();
    return this;
  }

  String until(String end) throws IOException {
    StringBuilder text = new StringBuilder();
    while (!text.toString().endsWith(end)) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException("after: " + text);
      }
      if (next != '\r') {
        text.append((char) next);
      }
    }
    return text.toString();
  }

  String head() throws IOException {
    return until("\n\n");
  }

  /** A head, and the body that its Content-Length announces. */
  String message() throws IOException {
    String head = head();
    Matcher length = Pattern.compile("(?i)\ncontent-length: (\\d+)").matcher(head);
    return head + (length.find() ? text(in.readNBytes(Integer.parseInt(length.group(1)))) : "");
  }

  /** Everything until the other end closes. */
  String rest() throws IOException {
    return text(in.readAllBytes());
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1).replace("\r", "");
  }

  boolean isQuiet() throws IOException {
    socket.setSoTimeout(60);
    try {
      var unused = in.read();
      return false;
    } catch (SocketTimeoutException e) {
      return true;
    } finally {
      socket.setSoTimeout(PATIENCE_MILLIS);
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
