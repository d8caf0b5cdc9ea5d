package dev.marmot.node.common.trust;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * How often an address may be wrong about a key or password: ten times, then once in six seconds. A
 * guess counts before it is looked at, so that many at once get no further. Thread-safe.
 */
public final class Guesses {
  public static final Duration EACH = Duration.ofSeconds(6);

  private static final int AT_ONCE = 10;
  private static final int MOST_ADDRESSES = 10_000;

  /** One machine commonly has all addresses of IPv6 that begin with the same 64 bits. */
  private static final int NETWORK_BYTES = 8;

  private final LongSupplier nanos;

  /** When all guesses of an address are forgotten; the one that was heard last comes last. */
  @GuardedBy("this")
  private final Map<String, Long> forgotten = new LinkedHashMap<>(16, 0.75f, true);

  public Guesses(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Whether one more may be looked at; it then counts as wrong. */
  public synchronized boolean take(InetAddress from) {
    long now = nanos.getAsLong();
    long owed = Math.max(0, forgotten.getOrDefault(network(from), now) - now) + EACH.toNanos();
    if (owed > AT_ONCE * EACH.toNanos()) {
      return false;
    }
    forgotten.put(network(from), now + owed);
    if (forgotten.size() > MOST_ADDRESSES) {
      forgotten.remove(forgotten.keySet().iterator().next());
    }
    return true;
  }

  /** That one was right. The wrong ones before it still count. */
  public synchronized void giveBack(InetAddress from) {
    forgotten.computeIfPresent(network(from), (network, when) -> when - EACH.toNanos());
  }

  private static String network(InetAddress address) {
    byte[] bytes = address.getAddress();
    return HexFormat.of().formatHex(bytes, 0, Math.min(bytes.length, NETWORK_BYTES));
  }
}
