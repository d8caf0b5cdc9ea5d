package dev.marmot.directory;

import dev.marmot.proto.v1.DirectoryCheck;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One run of {@code marmot verify} on this node: the paths to read again, and what differs. */
final class Verification {
  private static final int MOST_PATHS = 100;

  private final CompletableFuture<DirectoryCheck> result = new CompletableFuture<>();
  private final DirectoryCheck.Builder found = DirectoryCheck.newBuilder();
  private String cursor = FileTree.TOP;

  /** The next path of the manifest; empty after the last one. */
  Optional<String> next(Manifest manifest) {
    Optional<Manifest.Item> item = manifest.after(cursor, 1).stream().findAny();
    item.ifPresent(
        next -> {
          cursor = next.path();
          found.setFiles(found.getFiles() + (FileBlocks.hasContent(next.entry()) ? 1 : 0));
        });
    return item.map(Manifest.Item::path);
  }

  void differs(String path) {
    if (found.getDifferingCount() < MOST_PATHS && !found.getDifferingList().contains(path)) {
      found.addDiffering(path);
    }
  }

  void finish() {
    result.complete(found.build());
  }

  CompletableFuture<DirectoryCheck> result() {
    return result;
  }
}
