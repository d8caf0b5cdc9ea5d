package dev.marmot.directory;

import java.util.HashSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The files in which a fast path has missed a write since this process started. */
final class MissedWrites {
  private static final Logger log = LoggerFactory.getLogger(MissedWrites.class);

  private final SortedSet<String> paths = new TreeSet<>();
  private final Set<String> withoutEvents = new HashSet<>();
  private long count;

  /** A page of this database differs although its journal or log did not name it. */
  void add(String path) {
    count++;
    paths.add(path);
    log.atWarn().addKeyValue("path", path).log("a comparison has found a missed write");
  }

  /** This file has changed without an event. */
  void addWithoutEvent(String path) {
    add(path);
    withoutEvents.add(path);
  }

  Set<String> paths() {
    return paths;
  }

  /** Each cut has to look at these. */
  Set<String> withoutEvents() {
    return withoutEvents;
  }

  long count() {
    return count;
  }

  Stream<String> warnings() {
    return paths.stream()
        .map(
            path ->
                "a write to %s replicated late, so a failover could have lost it; this node compares the whole file until it restarts; start all its writers from --exec, remove its hard links, or else report this"
                    .formatted(path));
  }
}
