package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.scratch.Scratch;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * The parts of a large transaction that were captured together with its first one, until the origin
 * asks for them (docs/internals/protocol.md#large-transactions). Confined to the origin thread.
 */
final class LaterParts implements AutoCloseable {
  private final Scratch scratch;
  private final Deque<Waiting> waiting = new ArrayDeque<>();

  /**
   * @param afterSeq newest change log row of the part before
   */
  private record Waiting(long afterSeq, CapturedChanges header, List<RowImage> rows) {}

  LaterParts(Scratch scratch) {
    this.scratch = scratch;
  }

  /** For what grows with the capture. It is freed with the last part. */
  Scratch scratch() {
    return scratch;
  }

  void add(long afterSeq, CapturedChanges part) {
    List<RowImage> rows = scratch.rows();
    rows.addAll(part.rows());
    waiting.add(new Waiting(afterSeq, part.withRows(List.of()), rows));
  }

  /**
   * The part that follows a change log row. If there is none, the origin has given up all of them.
   */
  Optional<CapturedChanges> after(long seq) {
    Optional<CapturedChanges> next =
        Optional.ofNullable(waiting.poll())
            .filter(it -> it.afterSeq() == seq)
            .map(it -> it.header().withRows(it.rows()));
    if (next.isEmpty() || waiting.isEmpty()) {
      close();
    }
    return next;
  }

  /** Drops the parts. Others can be added afterwards. */
  @Override
  public void close() {
    waiting.clear();
    scratch.close();
  }
}
