package dev.marmot.directory;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.FileBlock;
import dev.marmot.proto.v1.FileEntry;
import dev.marmot.proto.v1.ManifestReply;
import dev.marmot.proto.v1.ManifestRequest;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Gives this node's committed manifest to nodes that are behind the start of a Raft log. */
final class ManifestExport implements Closeable {
  private static final int PAGE = 1_000;
  private static final long KEPT_MILLIS = 60_000;

  private final ReplicaParts parts;
  private @Nullable PieceSpool pieces;
  private DirectoryState state = DirectoryState.getDefaultInstance();
  private long usedAt;

  ManifestExport(ReplicaParts parts) {
    this.parts = parts;
  }

  ManifestReply give(ManifestRequest request) throws IOException {
    if (request.getPiece() == 0
        && (pieces == null || state.getPosition() < request.getPosition())) {
      export(request.getPosition());
    }
    if (pieces == null
        || (request.getPiece() > 0 && state.getPosition() != request.getPosition())) {
      throw new IllegalStateException("it has no copy of its manifest at that position");
    }
    usedAt = parts.now();
    return ManifestReply.newBuilder()
        .setState(state)
        .setPieces(pieces.size())
        .setPiece(pieces.get(request.getPiece()))
        .build();
  }

  private void export(long least) throws IOException {
    close();
    try (Manifest view = parts.manifest().committedView()) {
      if (view.state().getPosition() < least) {
        return;
      }
      PieceWriter writer = new PieceWriter(parts.options().home().resolve("export"));
      try {
        for (List<Manifest.Item> page = view.after(FileTree.TOP, PAGE);
            !page.isEmpty();
            page = view.after(page.get(page.size() - 1).path(), PAGE)) {
          for (Manifest.Item item : page) {
            write(view, item, writer);
          }
        }
        pieces = writer.finish();
        state = view.state();
      } finally {
        if (pieces == null) {
          writer.close();
        }
      }
    }
  }

  private static void write(Manifest view, Manifest.Item item, PieceWriter writer)
      throws IOException {
    if (item.kind() != FileEntry.Kind.REMOVED) {
      writer.add(item.entry());
    }
    int size = FileBlocks.ZEROS_HASH.size();
    for (long first = 0; first < FileBlocks.count(item.entry()); first += PAGE) {
      ByteString hashes = view.hashes(item.id(), first, PAGE);
      for (int i = 0; i < Math.min(PAGE, FileBlocks.count(item.entry()) - first); i++) {
        writer.add(
            FileBlock.newBuilder()
                .setNumber(first + i)
                .setHash(hashes.substring(i * size, (i + 1) * size))
                .build());
      }
    }
  }

  /** Frees the disk once no node asks any more. */
  void expire() throws IOException {
    if (parts.now() - usedAt > KEPT_MILLIS) {
      close();
    }
  }

  @Override
  public void close() throws IOException {
    PieceSpool open = pieces;
    pieces = null;
    if (open != null) {
      open.close();
    }
  }
}
