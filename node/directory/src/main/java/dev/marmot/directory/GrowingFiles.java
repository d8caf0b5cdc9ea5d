package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Keeps large uploads and logs from lengthening a pause. The rounds of a cut read only the end of a
 * file that has grown. The rest is compared once the cut has settled, while the application runs: a
 * block with the same hash before and after that moment counts as unchanged.
 */
final class GrowingFiles {
  private static final long LARGE_BYTES = 4 << 20;

  private static final int WARNING_READS = 10;
  private static final long WARNING_MILLIS = 300_000;

  private final ReplicaParts parts;
  private final FileTree tree;
  private final Manifest manifest;
  private final BlockComparison comparison;

  /** For each file, the number of leading blocks that have yet to be compared. */
  private final Map<String, Long> skipped = new HashMap<>();

  /** Those that turned out to change in place too. They are always read whole. */
  private final Set<String> rewritten = new HashSet<>();

  private final Map<String, Growth> growths = new TreeMap<>();

  /** How often a file was read again without a long break, and when last. */
  private record Growth(int reads, long millis) {}

  GrowingFiles(ReplicaParts parts, BlockComparison comparison) {
    this.parts = parts;
    this.tree = parts.tree();
    this.manifest = parts.manifest();
    this.comparison = comparison;
  }

  /** Returns how many leading blocks a round may skip of a file that now has this length. */
  long skip(FileEntry before, long length) {
    String path = before.getPath();
    boolean begun = skipped.remove(path) != null;
    boolean grown = length > before.getLength() || (begun && length == before.getLength());
    if (!grown || before.getKind() != FileEntry.Kind.FILE || before.getLength() < LARGE_BYTES) {
      return 0;
    } else if (!begun) {
      growths.merge(
          path,
          new Growth(1, parts.now()),
          (last, next) -> new Growth(last.reads() + 1, next.millis()));
    }
    if (rewritten.contains(path)) {
      return 0;
    }
    long blocks = FileBlocks.count(before) - 1;
    skipped.put(path, blocks);
    return blocks;
  }

  /** The path is gone. */
  void forget(String path) {
    skipped.remove(path);
    rewritten.remove(path);
    growths.remove(path);
  }

  Stream<String> warnings() {
    growths.values().removeIf(growth -> parts.now() - growth.millis() > WARNING_MILLIS);
    return growths.entrySet().stream()
        .filter(one -> one.getValue().reads() >= WARNING_READS)
        .map(
            one ->
                "%s keeps growing and is read whole each time, which delays responses; if it is a log, add --exclude '%s' on all servers"
                    .formatted(one.getKey(), Exclusions.patternFor(one.getKey())));
  }

  /** Compares what was skipped. Returns the paths that differ there. */
  Set<String> compareSkipped() throws IOException {
    Set<String> differing = new HashSet<>();
    for (Map.Entry<String, Long> one : skipped.entrySet()) {
      parts.counts().charge(one.getKey(), one.getValue() * FileBlocks.FILE_BLOCK_BYTES, 0);
      if (!isUnchanged(one.getKey(), one.getValue())) {
        differing.add(one.getKey());
      }
    }
    skipped.clear();
    rewritten.addAll(differing);
    return differing;
  }

  private boolean isUnchanged(String path, long blocks) throws IOException {
    Optional<Manifest.Item> item = manifest.find(path);
    if (item.isEmpty() || !tree.is(path, FileStat.Type.FILE)) {
      return false;
    }
    try (FileContent content = FileContent.plain(tree.resolve(path), FileBlocks.FILE_BLOCK_BYTES)) {
      return comparison.differing(content, item.get().id(), 0, blocks).isEmpty();
    } catch (NoSuchFileException | AccessDeniedException e) {
      return false;
    }
  }
}
