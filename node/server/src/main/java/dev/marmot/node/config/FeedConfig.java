package dev.marmot.node.config;

import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.feed.sink.SinkSpec;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The change feed, and what lives on it. Immutable.
 *
 * @param enabled whether this node keeps a mirror and a spool
 * @param mostBytes of the spool
 * @param mostAge of what is in the spool
 * @param restoreFrom where the database comes from when there is none
 * @param secrets variables of the environment by name; null for one that is not set
 */
public record FeedConfig(
    boolean enabled,
    long mostBytes,
    Duration mostAge,
    List<SinkSpec> sinks,
    Optional<StoreConfig> store,
    Optional<Archive> restoreFrom,
    Function<String, @Nullable String> secrets) {
  /** One of a sink's secrets. */
  public Optional<String> secret(SinkSpec sink, String which) {
    return Optional.ofNullable(secrets.apply(sink.variable(which))).filter(text -> !text.isEmpty());
  }

  /**
   * With which a sink's columns are hashed. Without a key, anybody could try out what a hash stands
   * for.
   *
   * @throws IllegalArgumentException when one is needed, and there is none
   */
  public Optional<String> hashKey(SinkSpec sink) {
    Optional<String> key = secret(sink, "HASH_KEY");
    if (key.isEmpty() && sink.options().containsKey("hash")) {
      throw new IllegalArgumentException(
          "hash: needs %s in the node's environment".formatted(sink.variable("HASH_KEY")));
    }
    return key;
  }

  /** Without the secrets. */
  @Override
  public String toString() {
    return List.of(enabled, mostBytes, mostAge, sinks, store, restoreFrom).toString();
  }
}
