package dev.marmot.node.control.bench;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What to measure, and on what. Immutable.
 *
 * @param directory where to work; empty: a temporary directory, deleted at the end
 * @param rowBytes of text in each row
 * @param seconds that each measurement of the delay lasts
 * @param rows in each load
 * @param largeRows in the large transaction
 * @param tables over which they are spread
 * @param databaseRows that the files have before
 * @param tls whether the nodes speak TLS to each other
 * @param program how to start a {@code marmot} process, without its arguments
 */
public record BenchOptions(
    Optional<Path> directory,
    Set<Scenario> scenarios,
    int nodes,
    int shards,
    int rowBytes,
    int seconds,
    int rows,
    int largeRows,
    int tables,
    int databaseRows,
    boolean tls,
    List<String> program) {
  public BenchOptions {
    scenarios = Set.copyOf(scenarios);
    program = List.copyOf(program);
  }
}
