package dev.marmot.directory;

import dev.marmot.proto.v1.DirectoryStatus;
import dev.marmot.proto.v1.PathCost;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;

/** What a node has read and sent since its start. Thread-safe. */
final class WorkCounts {
  private static final int MAX_PATHS = 500;

  /** Of the application's files, to compare them or to set them aside. */
  final LongAdder readBytes = new LongAdder();

  /** By the {@link Scrubber}. */
  final LongAdder scrubbedBytes = new LongAdder();

  /** In cuts, before compression. */
  final LongAdder capturedBytes = new LongAdder();

  final LongAdder sentPieces = new LongAdder();

  // Comparisons of a database on the primary.
  final LongAdder fullReads = new LongAdder();
  final LongAdder partialReads = new LongAdder();

  /** Confined to the directory's thread, as are {@link #charge} and {@link #costliest}. */
  private final Map<String, PathCost> paths = new HashMap<>();

  /** Of many paths it keeps only the costliest. */
  void charge(String path, long read, long captured) {
    if (read > 0) {
      PathCost before = paths.getOrDefault(path, PathCost.getDefaultInstance());
      paths.put(
          path,
          PathCost.newBuilder()
              .setPath(path)
              .setReadBytes(before.getReadBytes() + read)
              .setCapturedBytes(before.getCapturedBytes() + captured)
              .build());
    }
    if (paths.size() > MAX_PATHS) {
      paths.values().retainAll(Set.copyOf(costliest(MAX_PATHS / 2)));
    }
  }

  List<PathCost> costliest(int most) {
    return paths.values().stream()
        .sorted(Comparator.comparingLong(PathCost::getReadBytes).reversed())
        .limit(most)
        .toList();
  }

  long progress() {
    return (readBytes.sum() >> 20) + sentPieces.sum();
  }

  DirectoryStatus addedTo(DirectoryStatus status) {
    return status.toBuilder()
        .setReadBytes(readBytes.sum())
        .setCapturedBytes(capturedBytes.sum())
        .setFullReads(fullReads.sum())
        .setPartialReads(partialReads.sum())
        .setComparedBytes(scrubbedBytes.sum())
        .build();
  }
}
