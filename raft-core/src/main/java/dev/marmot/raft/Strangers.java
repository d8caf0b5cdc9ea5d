package dev.marmot.raft;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.InetAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The connections to one port that have not proved who they are. There are never many: where one
 * more comes, the oldest one of the address that has most gives way. So a flood costs little, and
 * keeps nobody out who comes from elsewhere or is quick. Thread-safe.
 *
 * @param <C> a connection
 */
public final class Strangers<C> {
  private final int most;

  @GuardedBy("this")
  private final Map<C, InetAddress> oldestFirst = new LinkedHashMap<>();

  /**
   * None yet.
   *
   * @param most how many there may be, at least 1
   */
  public Strangers(int most) {
    this.most = most;
  }

  /** Takes one more, and returns the one that the caller has to close for it, if any. */
  public synchronized Optional<C> add(C connection, InetAddress from) {
    oldestFirst.put(connection, from);
    if (oldestFirst.size() <= most) {
      return Optional.empty();
    }
    Map<InetAddress, Integer> counts = new HashMap<>();
    oldestFirst.values().forEach(address -> counts.merge(address, 1, Integer::sum));
    Integer largest = Collections.max(counts.values());
    Optional<C> evicted =
        oldestFirst.entrySet().stream()
            .filter(entry -> largest.equals(counts.get(entry.getValue())))
            .map(Map.Entry::getKey)
            .findFirst();
    evicted.ifPresent(oldestFirst::remove);
    return evicted;
  }

  /** It has proved who it is, or is gone. Returns whether it was a stranger until now. */
  public synchronized boolean remove(C connection) {
    return oldestFirst.remove(connection) != null;
  }
}
