package dev.marmot.node.failover.exec;

import dev.marmot.node.config.Address;
import dev.marmot.proto.v1.NodeSummary;
import dev.marmot.raft.JobThread;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices another program at the address of {@code --proxy-to}. One that has the data open is a
 * stray copy of the application, such as the distribution's own service. Any other may be a web
 * server in front of it, which {@link ForeignListener} finds out. Thread-safe.
 */
public final class ApplicationPort implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ApplicationPort.class);
  private static final int CONNECT_MILLIS = 200;
  private static final Duration LOOK = Duration.ofSeconds(3);

  /** For so long a listener counts as {@link Occupant#PASSING}. */
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private final Optional<Address> address;
  private final Path data;
  private final BooleanSupplier standsBy;
  private final ScheduledExecutorService thread = JobThread.open("exec-port");
  private volatile Optional<String> obstacle = Optional.empty();
  private volatile boolean suspected;
  private long freeNanos = System.nanoTime() - PATIENCE.toNanos();

  /** Who has the port before a start. */
  enum Occupant {
    NONE,
    /** The last run, or that of another node on this machine, may still be exiting. */
    PASSING,
    STRAY_COPY,
    UNKNOWN
  }

  /** Another member, and its last report. */
  public record Server(String host, Optional<NodeSummary> summary) {}

  /**
   * @param data the database or the directory
   * @param standsBy whether this node is a standby whose application has stopped
   */
  ApplicationPort(Optional<Address> address, Path data, BooleanSupplier standsBy) {
    this.data = data;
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
    if (obstacle.isEmpty() && suspected) {
      return Optional.of(
          "%s, where the application of another server listens itself; if it is a copy of the application, stop and disable it"
              .formatted(listener()));
    }
    return obstacle.map(
        why ->
            why
                + ", so this node cannot run the application; stop and disable that program, or change --proxy-to");
  }

  String listener() {
    return "another program listens at " + address.orElseThrow();
  }

  /** Looks before a start, when any listener is a foreign one. */
  synchronized Occupant occupant() {
    suspected = false;
    return examine(address.filter(ApplicationPort::accepts).isPresent());
  }

  /** Leaves alone what may be the application of another node. */
  void look(Address own, List<Server> others) {
    if (standsBy.getAsBoolean()) {
      boolean taken = others.stream().noneMatch(server -> mayUse(server, own)) && accepts(own);
      synchronized (this) {
        if (standsBy.getAsBoolean()) {
          suspected =
              examine(taken) == Occupant.UNKNOWN
                  && others.stream()
                      .flatMap(server -> server.summary().stream())
                      .anyMatch(
                          it ->
                              it.getApplication().equals(Supervisor.State.HEALTHY.name())
                                  && !it.getBehindWebServer());
        }
      }
    }
  }

  /** A run has ended, and its port may stay open for a moment. */
  synchronized void released() {
    freeNanos = System.nanoTime();
    obstacle = Optional.empty();
  }

  private Occupant examine(boolean taken) {
    if (!taken) {
      released();
      return Occupant.NONE;
    } else if (System.nanoTime() - freeNanos < PATIENCE.toNanos()) {
      return Occupant.PASSING;
    } else if (!Listeners.writes(address.orElseThrow().port(), data)) {
      obstacle = Optional.empty();
      return Occupant.UNKNOWN;
    } else if (obstacle.isEmpty()) {
      obstacle = Optional.of(listener() + " and has the data open");
      warning().ifPresent(log::warn);
    }
    return Occupant.STRAY_COPY;
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }

  /** A node that has not reported yet may use any address. */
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
