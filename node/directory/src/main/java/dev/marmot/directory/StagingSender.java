package dev.marmot.directory;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import dev.marmot.proto.v1.FileBlock;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.StageRequest;
import dev.marmot.raft.Failures;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the blocks of a cut's large files to all standbys, beside the Raft logs. Meanwhile it
 * writes the cut again, with hashes in place of those blocks.
 */
final class StagingSender {
  private static final Logger log = LoggerFactory.getLogger(StagingSender.class);
  private static final int PIECES_PER_CALL = 16;
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  // The slowest standby may take so many times as long as the fastest, plus this allowance.
  private static final int SLOW_FACTOR = 3;
  private static final long SLOW_MILLIS = 2_000;

  enum Outcome {
    PENDING,
    /** All standbys have the blocks on their disks. */
    STAGED,
    FAILED,
    TOO_SLOW
  }

  private final ReplicaParts parts;
  private final PieceSpool pieces;
  private final PieceWriter hashes;
  private final List<Integer> standbys;
  private final StageRequest.Builder request;
  private List<CompletableFuture<Empty>> calls = List.of();
  private int next;

  /** For how long it has waited for the first answers, and for the others. */
  private long fastMillis;

  private long slowMillis;
  private boolean partlyAnswered;
  private long steppedAt;

  /**
   * @param hashes gets the cut without the staged blocks
   * @param bytes of those blocks
   */
  StagingSender(ReplicaParts parts, PieceSpool pieces, PieceWriter hashes, long bytes) {
    this.parts = parts;
    this.pieces = pieces;
    this.hashes = hashes;
    this.standbys = parts.host().otherServers();
    this.request =
        StageRequest.newBuilder()
            .setTerm(parts.manifest().state().getTerm())
            .setNumber(parts.manifest().state().getCuts() + 1);
    this.steppedAt = parts.now();
    call(request.clone().setBytes(bytes).build());
  }

  Outcome step() throws IOException {
    long now = parts.now();
    fastMillis += partlyAnswered ? 0 : now - steppedAt;
    slowMillis += partlyAnswered ? now - steppedAt : 0;
    steppedAt = now;
    // Counted first, so that each of these calls is checked for a failure.
    long answers = calls.stream().filter(CompletableFuture::isDone).count();
    Optional<String> failure =
        calls.stream().map(StagingSender::failure).flatMap(Optional::stream).findAny();
    partlyAnswered = answers > 0 && answers < calls.size();
    if (failure.isPresent()) {
      return giveUp(Outcome.FAILED, failure.get());
    } else if (answers < calls.size()) {
      if (slowMillis > SLOW_MILLIS + (SLOW_FACTOR - 1) * fastMillis) {
        return giveUp(Outcome.TOO_SLOW, "a standby is much slower than another");
      }
    } else if (request.getPiecesCount() > 0) {
      parts.counts().sentPieces.add(request.getPiecesCount());
      call(request.build());
      request.clearPieces();
    } else if (next == pieces.size()) {
      return standbys.equals(parts.host().otherServers()) && parts.host().isMajority(standbys)
          ? Outcome.STAGED
          : giveUp(Outcome.FAILED, "the members have changed");
    }
    if (request.getPiecesCount() == 0 && next < pieces.size()) {
      prepareCall();
      parts.wake().run();
    }
    return Outcome.PENDING;
  }

  /** Runs while the standbys write the former pieces. */
  private void prepareCall() throws IOException {
    for (int end = Math.min(pieces.size(), next + PIECES_PER_CALL); next < end; next++) {
      ByteString piece = pieces.get(next);
      boolean staged = false;
      for (FileChange change : Pieces.unpack(piece).getChangesList()) {
        hashes.add(change.getEntry(), change.getMove());
        for (FileBlock block : change.getBlocksList()) {
          staged |= block.getStagedFile() != 0;
          hashes.add(block.getStagedFile() == 0 ? block : withoutData(block));
        }
      }
      if (staged) {
        request.addPieces(piece);
      }
    }
  }

  /** Copies the hash, which would keep its whole piece on the heap. */
  private static FileBlock withoutData(FileBlock block) {
    return block.toBuilder()
        .clearData()
        .setHash(ByteString.copyFrom(block.getHash().toByteArray()))
        .build();
  }

  private void call(StageRequest sent) {
    if (parts.options().follows(DirectoryRule.STAGE_BEFORE_ORDERING)) {
      calls =
          standbys.stream()
              .map(
                  node ->
                      parts.waking(DirectoryCalls.STAGE.call(parts.host().to(node), sent, TIMEOUT)))
              .toList();
    }
  }

  private static Optional<String> failure(CompletableFuture<Empty> call) {
    try {
      var unused = call.getNow(Empty.getDefaultInstance());
      return Optional.empty();
    } catch (CompletionException e) {
      return Optional.of(Failures.reason(e));
    }
  }

  private static Outcome giveUp(Outcome outcome, String why) {
    log.atInfo().addKeyValue("reason", why).log("sending large files through the Raft logs");
    return outcome;
  }
}
