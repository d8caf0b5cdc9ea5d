package dev.marmot.node.feed.sink;

import com.dynatrace.hash4j.hashing.Hashing;
import java.util.Optional;

/**
 * What a sink is told besides its definition. Immutable.
 *
 * @param cluster name of the cluster
 * @param series before the id of an event, it makes a key for duplicates: it is another one for
 *     each sink, each replay and each life of the cluster
 * @param secret {@code MARMOT_SINK_<NAME>_SECRET} in the node's environment
 */
public record SinkContext(String cluster, String series, Optional<String> secret) {
  /**
   * The key by which a receiver drops a repeated message. It includes a hash of the content, since
   * series and event ids recur with other rows: in servers that are restored or cloned from disk
   * images, and after a filter in a node's options has changed.
   */
  String key(String eventIds, byte[] content) {
    return series + eventIds + "/" + Long.toHexString(Hashing.xxh3_64().hashBytesToLong(content));
  }

  @Override
  public String toString() {
    return series;
  }
}
