package dev.marmot.node.feed.sink;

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
  @Override
  public String toString() {
    return series;
  }
}
