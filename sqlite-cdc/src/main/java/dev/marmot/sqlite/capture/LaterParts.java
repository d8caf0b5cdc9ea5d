package dev.marmot.sqlite.capture;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.scratch.Scratch;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The parts of a large transaction that were captured together with its first one, until the origin
 * asks for them (docs/internals/protocol.md#large-transactions). Confined to the origin thread.
 */
final class LaterParts implements AutoCloseable {
  private final Scratch scratch;
  private final Deque<Waiting> waiting = new ArrayDeque<>();

  /** A change set, with what has to be saved before it is sent. */
  record Captured(CapturedChanges changes, HeldBack.Notes notes) {}

  /**
   * @param afterSeq newest change log row of the part before
   */
  private record Waiting(
      long afterSeq, CapturedChanges header, List<RowImage> rows, List<HeldBack.Notes> notes) {}

  LaterParts(Scratch scratch) {
    this.scratch = scratch;
  }

  /** For what grows with the capture. It is freed with the last part. */
  Scratch scratch() {
    return scratch;
  }

  void add(long afterSeq, Captured part) {
    List<RowImage> rows = scratch.rows();
    rows.addAll(part.changes().rows());
    waiting.add(
        new Waiting(
            afterSeq,
            part.changes().withRows(List.of()),
            rows,
            scratch.list(Stream.of(part.notes()))));
  }

  /**
   * The part that follows a change log row. If there is none, the origin has given up all of them.
   */
  Optional<Captured> after(long seq) {
    Optional<Captured> next =
        Optional.ofNullable(waiting.poll())
            .filter(it -> it.afterSeq() == seq)
            .map(it -> new Captured(it.header().withRows(it.rows()), it.notes().getFirst()));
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
