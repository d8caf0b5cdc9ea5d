package dev.marmot.node.exec;

import dev.marmot.node.config.Address;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.JobThread;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices another program at the address of {@code --proxy-to}, such as the distribution's own
 * service of the application. Thread-safe.
 */
public final class ApplicationPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ApplicationPort.class);
  private static final int CONNECT_MILLIS = 200;
  private static final Duration LOOK = Duration.ofSeconds(1);

  /** The last run, or that of another node on this machine, may take so long to let go. */
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private final Optional<Address> address;
  private final BooleanSupplier standsBy;
  private final ScheduledExecutorService thread = JobThread.open("exec-port");
  private volatile Optional<String> obstacle = Optional.empty();
  private long freeNanos = System.nanoTime() - PATIENCE.toNanos();

  /** Another member, and its last report. */
  public record Server(String host, Optional<NodeSummary> summary) {}

  /**
   * @param standsBy whether this node is a standby whose application has stopped
   */
  ApplicationPort(Optional<Address> address, BooleanSupplier standsBy) {
    this.standsBy = standsBy;
    this.address = address;
  }

  /** From now on a standby looks too, on a thread of its own, as looking up names may block. */
  public void watch(Supplier<List<Server>> others) {
    address.ifPresent(
        own ->
            JobThread.repeat(
                thread,
                "checking the application's port",
                LOOK,
                LOOK,
                () -> look(own, others.get())));
  }

  /** Why this node cannot run the application. */
  public Optional<String> obstacle() {
    return obstacle;
  }

  Optional<String> warning() {
    return obstacle.map(
        why ->
            why
                + ", so this node cannot run the application; stop and disable that program, and start it from --exec if it is the application's web server; or change --proxy-to");
  }

  /** Looks before a start, when any listener is a foreign one. */
  synchronized boolean isFree() {
    boolean taken = address.filter(ApplicationPort::accepts).isPresent();
    found(taken);
    return !taken;
  }

  /** Leaves alone what may be the application of another node. */
  void look(Address own, List<Server> others) {
    if (standsBy.getAsBoolean()) {
      boolean taken = others.stream().noneMatch(server -> mayUse(server, own)) && accepts(own);
      synchronized (this) {
        if (standsBy.getAsBoolean()) {
          found(taken);
        }
      }
    }
  }

  /** Records whether a foreign program has the port now. */
  synchronized void found(boolean taken) {
    if (!taken) {
      freeNanos = System.nanoTime();
      obstacle = Optional.empty();
    } else if (obstacle.isEmpty() && System.nanoTime() - freeNanos >= PATIENCE.toNanos()) {
      obstacle = Optional.of("another program listens at " + address.orElseThrow());
      warning().ifPresent(log::warn);
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }

  /** A node that has not reported yet, or runs an older release, may use any address. */
  private static boolean mayUse(Server server, Address own) {
    if (server
        .summary()
        .filter(it -> it.getApplication().isEmpty() || !it.hasProxy())
        .isPresent()) {
      return false;
    }
    String theirs = server.summary().map(NodeSummary::getApplicationAddress).orElse("");
    return (theirs.isEmpty() || resolve(Address.parse(theirs)).equals(resolve(own)))
        && (isLocal(server.host()) || !isLocal(own.host()));
  }

  private static boolean accepts(Address address) {
    try (Socket socket = new Socket()) {
      socket.connect(resolve(address), CONNECT_MILLIS);
      // TCP lets a socket connect to itself when it draws the very port.
      return !socket.getLocalSocketAddress().equals(socket.getRemoteSocketAddress());
    } catch (IOException e) { // on this machine only a listener with a full queue is silent
      return e instanceof SocketTimeoutException && isLocal(address.host());
    }
  }

  private static InetSocketAddress resolve(Address address) {
    return new InetSocketAddress(address.host(), address.port());
  }

  private static boolean isLocal(String host) {
    try {
      InetAddress ip = InetAddress.getByName(host);
      return ip.isLoopbackAddress()
          || ip.isAnyLocalAddress()
          || NetworkInterface.getByInetAddress(ip) != null;
    } catch (IOException e) {
      log.atDebug().setCause(e).log("taking an unknown host for another machine");
      return false;
    }
  }
}
