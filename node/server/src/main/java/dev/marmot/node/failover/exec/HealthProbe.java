package dev.marmot.node.failover.exec;

import dev.marmot.node.config.HealthConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Contacts the application once. Each method returns what is wrong, or an empty string, and waits
 * in line behind a slow request. Immutable.
 */
record HealthProbe(HealthConfig config) {
  static final String NO_ANSWER = "no answer";

  private static final Logger log = LoggerFactory.getLogger(HealthProbe.class);
  private static final int REST_MILLIS = 100;
  private static final int REST_BYTES = 64 << 10;
  private static final Pattern STATUS = Pattern.compile("HTTP/1\\.\\d (\\d{3})");
  private static final int STATUS_BYTES = "HTTP/1.1 200".length();
  private static final int SERVER_ERROR = 500;

  /** Sends a request. */
  String request() {
    String request =
        "%s HTTP/1.1\r\nHost: %s\r\nUser-Agent: marmot-health\r\nConnection: close\r\n\r\n"
            .formatted(config.path().map(it -> "GET " + it).orElse("OPTIONS /"), config.address());
    try (Socket open = new Socket()) {
      connect(open);
      open.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      byte[] head = open.getInputStream().readNBytes(STATUS_BYTES);
      readOn(open);
      return judge(new String(head, StandardCharsets.US_ASCII));
    } catch (IOException e) {
      return reason(e);
    }
  }

  /**
   * Sends no byte. A server waits for a request, and closes when none can come any more. One that
   * has bound its port and still migrates does not close; the forwarder of a container that does
   * not listen yet does not wait.
   */
  String emptyConnection() {
    try (Socket open = new Socket()) {
      connect(open);
      if (readOn(open)) {
        return "it closes connections at once";
      }
      open.shutdownOutput();
      var unused = open.getInputStream().read();
      return "";
    } catch (IOException e) {
      return reason(e);
    }
  }

  private void connect(Socket socket) throws IOException {
    int millis = (int) config.timeout().toMillis();
    socket.connect(new InetSocketAddress(config.address().host(), config.address().port()), millis);
    socket.setSoTimeout(millis);
  }

  /**
   * Returns whether the input has ended within a moment. Closing in the middle of a response would
   * make many servers log a broken pipe.
   */
  private static boolean readOn(Socket open) throws IOException {
    int usual = open.getSoTimeout();
    try {
      open.setSoTimeout(REST_MILLIS);
      return open.getInputStream().skip(REST_BYTES) < REST_BYTES;
    } catch (IOException e) {
      log.atTrace().setCause(e).log("health check connection not read to its end");
      return !(e instanceof SocketTimeoutException);
    } finally {
      open.setSoTimeout(usual);
    }
  }

  private String judge(String head) {
    Matcher status = STATUS.matcher(head);
    if (!status.matches()) {
      return "no HTTP response";
    }
    return config.path().isPresent() && Integer.parseInt(status.group(1)) >= SERVER_ERROR
        ? "status " + status.group(1)
        : "";
  }

  private static String reason(IOException failure) {
    return failure instanceof SocketTimeoutException
        ? NO_ANSWER
        : String.valueOf(failure.getMessage());
  }
}
