package dev.marmot.directory;

import java.io.IOException;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.StandardCopyOption;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Renames a standby's files as its manifest says. All of them first leave their paths for a staging
 * folder, since they may swap names or their directories may go. A file that is not as expected is
 * fetched instead.
 */
final class FileMover {
  private static final int MOVES_PER_PASS = 1_000;

  private final FileTree tree;
  private final Manifest manifest;
  private final FileAudit audit;
  private final StandbyReaders readers;

  FileMover(ReplicaParts parts, FileAudit audit, StandbyReaders readers) {
    this.tree = parts.tree();
    this.manifest = parts.manifest();
    this.audit = audit;
    this.readers = readers;
  }

  /** Returns false once no file is left to stage. Until then no other path may be written. */
  boolean stage() throws IOException {
    List<PendingMoves.Move> moves = manifest.moves().unstaged(MOVES_PER_PASS);
    if (moves.isEmpty()) {
      return false;
    }
    for (PendingMoves.Move move : moves) {
      claim(move);
    }
    manifest.sync();
    Set<String> directories = new HashSet<>();
    for (PendingMoves.Move claimed : moves) {
      PendingMoves.Move move = manifest.moves().of(claimed.entry()).orElse(null);
      if (move != null && !move.source().isEmpty()) {
        String folder = FileTree.parent(move.staged());
        if (!tree.isDirectory(folder)) {
          Metadata.setMode(Files.createDirectory(tree.resolve(folder)), FileAudit.OWNER_ACCESS);
        }
        readers.unlock(move.source());
        DatabaseFiles.deleteSidecars(tree, move.source());
        manifest.moves().staged(move, rename(move.source(), move.staged(), move.stamp()));
        directories.addAll(
            List.of(FileTree.parent(move.source()), folder, FileTree.parent(folder)));
      }
    }
    for (String directory : directories) {
      FileTree.sync(tree.resolve(directory));
    }
    manifest.commit();
    return true;
  }

  private void claim(PendingMoves.Move move) throws IOException {
    Optional<Manifest.Item> source = manifest.find(move.source());
    Optional<FileStat> stat =
        tree.stat(move.source()).filter(it -> it.type() == FileStat.Type.FILE);
    if (tree.is(move.staged(), FileStat.Type.FILE)) {
      manifest.moves().staged(move, move.stamp());
    } else if (source.isPresent() && stat.isPresent() && isOwn(source.get(), stat.get())) {
      String folder = FileTree.child(tree.volumeOf(move.source()), Exclusions.MOVING);
      manifest.moves().plan(move, FileTree.child(folder, Long.toString(move.id())));
      manifest.status(source.get().id(), Manifest.Status.CLAIMED);
    } else {
      giveUp(move);
    }
  }

  /**
   * Whether the file holds nothing that the cluster has not seen, and its path no longer needs it.
   */
  private boolean isOwn(Manifest.Item source, FileStat stat) throws IOException {
    return switch (source.status()) {
      case CLAIMED, INTERRUPTED -> !DatabaseFiles.hasSidecarPages(tree, source.path());
      case BEHIND -> audit.isAsLeft(source, stat);
      case RESTORED, DIFFERING -> false;
    };
  }

  private void giveUp(PendingMoves.Move move) {
    manifest.missAll(move.entry());
    manifest.moves().abandon(move.entry());
  }

  /** Whether a staged file waits for this row. */
  boolean hasFile(Manifest.Item item) throws IOException {
    Optional<PendingMoves.Move> move = manifest.moves().of(item.id());
    if (move.isPresent() && !tree.is(move.get().staged(), FileStat.Type.FILE)) {
      giveUp(move.get());
      return false;
    }
    return move.isPresent();
  }

  /**
   * Puts that file at the row's path, which is claimed and free. The caller syncs its directory.
   */
  void place(Manifest.Item item) throws IOException {
    PendingMoves.Move move = manifest.moves().of(item.id()).orElseThrow();
    if (rename(move.staged(), item.path(), move.stamp()) == FileStat.UNVERIFIED) {
      try (FileContent file = audit.open(item)) {
        var unused = manifest.missOnly(item.id(), audit.differingBlocks(item, file));
      }
    }
    manifest.moves().abandon(item.id());
  }

  /** Returns the file's new stamp, if it had the former one. */
  private long rename(String from, String to, long stamp) throws IOException {
    boolean vouched = FileStat.of(tree.resolve(from)).stamp() == stamp;
    try {
      Files.move(tree.resolve(from), tree.resolve(to), StandardCopyOption.ATOMIC_MOVE);
    } catch (AtomicMoveNotSupportedException e) {
      FileCopy.copy(tree.resolve(from), tree.resolve(to));
      FileTree.sync(tree.resolve(FileTree.parent(to)));
      Files.delete(tree.resolve(from));
    }
    return vouched ? FileStat.of(tree.resolve(to)).stamp() : FileStat.UNVERIFIED;
  }

  /** Deletes the staging folders. Call when all paths are restored. */
  void cleanUp() throws IOException {
    List<String> folders = manifest.moves().folders();
    if (!folders.isEmpty()) {
      manifest.sync();
      for (String folder : folders) {
        if (!folder.isEmpty() && tree.isDirectory(folder)) {
          LongPaths.delete(tree.root().resolve(folder));
        }
      }
      manifest.moves().clear();
      manifest.commit();
    }
  }
}
