package dev.marmot.directory;

import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.ManifestReply;
import dev.marmot.proto.v1.ManifestRequest;
import dev.marmot.raft.Failures;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fetches another node's manifest in place of cuts that the Raft logs no longer hold. */
final class ManifestImport implements Closeable {
  private static final Logger log = LoggerFactory.getLogger(ManifestImport.class);
  private static final long RETRY_MILLIS = 200;
  private static final int PAGE = 1_000;

  private final ReplicaParts parts;
  private PieceSpool pieces;
  private DirectoryState state = DirectoryState.getDefaultInstance();
  private @Nullable CompletableFuture<ManifestReply> call;
  private int donor;
  private int failures;
  private long retryAt;
  private String lastFailure = "";

  ManifestImport(ReplicaParts parts) {
    this.parts = parts;
    this.pieces = newSpool();
  }

  private PieceSpool newSpool() {
    return new PieceSpool(parts.options().home().resolve("import"));
  }

  /** Returns whether the manifest has been replaced. */
  boolean step(long least) throws IOException {
    if (call != null && call.isDone() && receive(call)) {
      try {
        return install();
      } finally {
        close();
      }
    }
    List<Integer> donors = parts.donors();
    if (call == null && !donors.isEmpty() && parts.now() >= retryAt) {
      boolean first = pieces.size() == 0;
      donor = first ? donors.get(failures % donors.size()) : donor;
      ManifestRequest request =
          ManifestRequest.newBuilder()
              .setPosition(first ? least : state.getPosition())
              .setPiece(pieces.size())
              .build();
      call =
          parts.waking(
              DirectoryCalls.MANIFEST.call(
                  parts.host().to(donor), request, DirectoryCalls.TIMEOUT));
    }
    return false;
  }

  /** Returns whether that was the last piece. */
  private boolean receive(CompletableFuture<ManifestReply> done) throws IOException {
    call = null;
    try {
      ManifestReply reply = done.join();
      state = reply.getState();
      pieces.add(reply.getPiece());
      return pieces.size() == reply.getPieces();
    } catch (CompletionException e) {
      lastFailure = "; node %d: %s".formatted(donor, Failures.reason(e));
      failures++;
      retryAt = parts.now() + RETRY_MILLIS;
      close();
      return false;
    }
  }

  /** Both manifests are in the order of their paths, so what lies between two paths is gone. */
  private boolean install() throws IOException {
    Manifest manifest = parts.manifest();
    if (state.getPosition() <= manifest.state().getPosition()) {
      return false;
    }
    String last = FileTree.TOP;
    for (int piece = 0; piece < pieces.size(); piece++) {
      for (FileChange change : Pieces.unpack(pieces.get(piece)).getChangesList()) {
        String path = change.getEntry().getPath();
        if (!path.equals(last)) {
          removeUntil(last, Optional.of(path));
        }
        manifest.apply(change, Manifest.Source.PEERS);
        last = path;
      }
    }
    removeUntil(last, Optional.empty());
    manifest.state(state);
    manifest.sync();
    lastFailure = "";
    log.atInfo()
        .addKeyValue("donor", donor)
        .addKeyValue("position", state.getPosition())
        .log("manifest installed");
    return true;
  }

  private void removeUntil(String after, Optional<String> end) {
    Manifest manifest = parts.manifest();
    for (List<Manifest.Item> page = manifest.between(after, end, PAGE);
        !page.isEmpty();
        page = manifest.between(page.get(page.size() - 1).path(), end, PAGE)) {
      for (Manifest.Item item : page) {
        manifest.apply(
            FileChange.newBuilder().setEntry(Manifest.removal(item.path())).build(),
            Manifest.Source.PEERS);
      }
    }
  }

  String progress() {
    return "it is behind the start of a Raft log, and fetches the list of files" + lastFailure;
  }

  /** Forgets what it has fetched. */
  @Override
  public void close() throws IOException {
    call = null;
    pieces.close();
    pieces = newSpool();
  }
}
