package dev.marmot.directory;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.PiecePlace;
import dev.marmot.raft.LogId;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The manifest of a stopped node, and how far its Raft logs continue it. Confined to one thread.
 */
public final class StoppedDirectory {
  private final DirectoryState stored;
  private final List<String> incomplete;
  private final Map<Manifest.Source, Long> terms = new HashMap<>();
  private DirectoryState state;
  private OptionalLong lastWhole = OptionalLong.empty();
  private int lostCuts;

  /**
   * @param home the node's directory
   */
  public StoppedDirectory(Path home) throws IOException {
    Path file = home.resolve(DirectoryReplica.MANIFEST);
    if (!Files.exists(file)) {
      throw new NoSuchFileException(file.toString());
    }
    try (Manifest manifest = new Manifest(file)) {
      this.stored = manifest.state();
      this.incomplete = manifest.missingFromPeers();
    }
    this.state = stored;
  }

  public DirectoryState state() {
    return stored;
  }

  /** Some of the files that the node was still copying from others. */
  public List<String> incomplete() {
    return incomplete;
  }

  /** Takes the entries of all shards, and then those of the order log. */
  public void entry(LogId log, long term, long index, ByteString bytes) {
    if (!log.isOrderLog()) {
      if (index >= stored.getShardStartsOrDefault(log.number(), 0)) {
        terms.put(new Manifest.Source(log.number(), index), term);
      }
    } else if (index > stored.getPosition()) {
      try {
        follow(index, Pieces.itemOf(bytes));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void follow(long position, OrderItem item) {
    DirectoryState next = Acceptance.after(state, item, Set.of());
    // A backup also reads the pieces of a cut that has had no effect.
    if (lastWhole.isEmpty() && !item.getCut().getPiecesList().stream().allMatch(this::has)) {
      lastWhole = OptionalLong.of(position - 1);
    }
    lostCuts += lastWhole.isPresent() && next.getCuts() > state.getCuts() ? 1 : 0;
    state = next;
  }

  /** This node's shard may end in entries that a later leader has replaced. */
  private boolean has(PiecePlace piece) {
    Long term = terms.get(new Manifest.Source(piece.getShard(), piece.getIndex()));
    return piece.getIndex() < stored.getShardStartsOrDefault(piece.getShard(), 0)
        || (term != null && (piece.getTerm() == 0 || piece.getTerm() == term));
  }

  /** The position before the first cut that lacks a piece; empty if none does. */
  public OptionalLong lastWhole() {
    return lastWhole;
  }

  /** How many cuts follow that position. */
  public int lostCuts() {
    return lostCuts;
  }
}
