package dev.marmot.directory;

import dev.marmot.proto.v1.DirectoryStatus;
import java.util.concurrent.atomic.LongAdder;

/** What a node has read and sent since its start. Thread-safe. */
final class WorkCounts {
  /** Of the application's files, to compare them or to set them aside. */
  final LongAdder readBytes = new LongAdder();

  /** In cuts, before compression. */
  final LongAdder capturedBytes = new LongAdder();

  final LongAdder sentPieces = new LongAdder();

  // Comparisons of a database on the primary.
  final LongAdder fullReads = new LongAdder();
  final LongAdder partialReads = new LongAdder();

  long progress() {
    return (readBytes.sum() >> 20) + sentPieces.sum();
  }

  DirectoryStatus addedTo(DirectoryStatus status) {
    return status.toBuilder()
        .setReadBytes(readBytes.sum())
        .setCapturedBytes(capturedBytes.sum())
        .setFullReads(fullReads.sum())
        .setPartialReads(partialReads.sum())
        .build();
  }
}
