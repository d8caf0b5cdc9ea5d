package dev.marmot.node.failover.proxy;

import dev.marmot.node.config.Address;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * What the proxy and the supervisor tell each other about this node's application. Times are those
 * of {@link System#nanoTime}. Thread-safe.
 */
public final class Upstream {
  private final Optional<Address> address;
  private final Optional<Path> spool;
  private volatile State state = State.OPEN;
  private volatile Hold hold = Hold.NONE;
  private volatile Supplier<CompletableFuture<?>> drain = CompletableFuture::allOf;
  private OptionalLong stalledSince = OptionalLong.empty();
  private OptionalLong lastProgress = OptionalLong.empty();

  /** Whether the application may get requests. One that is not supervised is always open. */
  public enum State {
    OPEN,
    /** It has its time to exit before a handover, for which requests wait. */
    STOPPING,
    /** It does not run, so whatever listens at its address is another program. */
    CLOSED
  }

  /** What keeps the application from its data although this node could serve. Thread-safe. */
  public interface Hold {
    Hold NONE = new Hold() {};

    /** Whether the cluster refuses all requests. */
    default boolean refuses() {
      return false;
    }

    /** Whether this node's application may start, and get requests. */
    default boolean permits() {
      return true;
    }
  }

  /**
   * @param address empty without a proxy
   */
  public Upstream(Optional<Address> address) {
    this(address, Optional.empty());
  }

  /**
   * @param spool where large uploads wait, if the application's files replicate
   */
  public Upstream(Optional<Address> address, Optional<Path> spool) {
    this.address = address;
    this.spool = spool;
  }

  public Hold hold() {
    return hold;
  }

  /** Call before this node can serve. */
  public void hold(Hold source) {
    hold = source;
  }

  /** Completes when the requests in flight have ended, or were aborted after a few seconds. */
  public CompletableFuture<?> drain() {
    return drain.get();
  }

  void drainBy(Supplier<CompletableFuture<?>> proxy) {
    drain = proxy;
  }

  Optional<Path> spool() {
    return spool;
  }

  public Optional<Address> address() {
    return address;
  }

  public State state() {
    return state;
  }

  /** Forgets the requests so far. */
  public synchronized void become(State next) {
    stalledSince = OptionalLong.empty();
    lastProgress = OptionalLong.empty();
    state = next;
  }

  /** A request waits for the application. That counts even after its client has given up. */
  public synchronized void waiting() {
    if (stalledSince.isEmpty()) {
      stalledSince = OptionalLong.of(System.nanoTime());
    }
  }

  /** The application has advanced some request. */
  public synchronized void progressed() {
    stalledSince = OptionalLong.empty();
    lastProgress = OptionalLong.of(System.nanoTime());
  }

  /** When a request first waited after the last progress. */
  public synchronized OptionalLong stalledSince() {
    return stalledSince;
  }

  public synchronized OptionalLong lastProgress() {
    return lastProgress;
  }
}
