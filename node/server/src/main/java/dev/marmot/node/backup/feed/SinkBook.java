package dev.marmot.node.backup.feed;

import dev.marmot.proto.v1.SinkState;
import dev.marmot.proto.v1.SinkStates;
import dev.marmot.raft.file.DurableFile;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BinaryOperator;

/**
 * What this node knows of the cluster's sinks. Nodes merge their books in any order, and come to
 * the same (docs/internals/backups.md#the-feed). Thread-safe.
 */
final class SinkBook {
  /** Before all that any spool keeps. */
  static final long LOST = -2;

  private static final Comparator<SinkState> NEWER =
      Comparator.comparingLong(SinkState::getVersion)
          .thenComparing(SinkState::getRemoved)
          .thenComparing(SinkState::getDefinition)
          .thenComparing(SinkState::getFrom)
          .thenComparing(SinkState::hasPosition)
          .thenComparingLong(SinkState::getPosition);

  private final Path file;
  private final String cluster;
  private final Map<String, SinkState> sinks = new TreeMap<>();
  private final Object saving = new Object();
  private SinkStates saved;
  private String history = "";
  private String continues = "";

  SinkBook(Path file, String cluster) throws IOException {
    this.file = file;
    this.cluster = cluster;
    saved =
        DurableFile.read(
                file,
                SinkStates.parser(),
                "delete it, and the node recovers its content from the other nodes")
            .orElseGet(this::states);
    if (saved.getCluster().equals(cluster)) {
      merge(saved);
    } else { // it was recovered by force: sinks may have seen what is lost now
      // The last history may have ended before it reached the store.
      continues = (saved.getContinues() + " " + saved.getHistory()).strip();
      saved.getSinksList().forEach(sink -> merge(sink.toBuilder().setPosition(LOST).build()));
    }
  }

  /** Names this life of the cluster; empty until somebody did. */
  synchronized String history() {
    return history;
  }

  /** Gives it a name, unless it has one. An earlier name is the lesser one. */
  synchronized void nameHistory() {
    if (history.isEmpty()) {
      history =
          DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss-", Locale.ROOT)
                  .withZone(ZoneOffset.UTC)
                  .format(Instant.now())
              + UUID.randomUUID().toString().substring(0, 4);
    }
  }

  synchronized void merge(SinkStates other) {
    if (other.getHistory().matches("[\\w-]+")
        && (history.isEmpty() || other.getHistory().compareTo(history) < 0)) {
      history = other.getHistory();
    }
    continues =
        continues.length() < other.getContinues().length() ? other.getContinues() : continues;
    other.getSinksList().forEach(this::merge);
  }

  synchronized void merge(SinkState sink) {
    sinks.merge(sink.getName(), sink, BinaryOperator.maxBy(NEWER));
  }

  /** One that nobody has spoken of has only its name. */
  synchronized SinkState get(String name) {
    return sinks.getOrDefault(name, SinkState.newBuilder().setName(name).build());
  }

  /** What an operator says counts more than all that is known. */
  synchronized void decide(SinkState.Builder sink) {
    merge(
        sink.setVersion(Math.max(get(sink.getName()).getVersion() + 1, System.currentTimeMillis()))
            .build());
  }

  synchronized SinkStates states() {
    return SinkStates.newBuilder()
        .setCluster(cluster)
        .setHistory(history)
        .setContinues(continues)
        .addAllSinks(sinks.values())
        .build();
  }

  /** Makes it durable, if anything is new. */
  void save() {
    synchronized (saving) {
      SinkStates now = states();
      try {
        if (!now.equals(saved)) {
          Files.createDirectories(file.resolveSibling(""));
          DurableFile.write(file, now.toByteArray());
        }
      } catch (IOException e) {
        throw new UncheckedIOException(
            "cannot save the positions of the sinks: " + FileFaults.advice(e), e);
      }
      saved = now;
    }
  }
}
