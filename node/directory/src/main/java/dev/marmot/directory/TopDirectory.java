package dev.marmot.directory;

import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.FileEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** The owner and permissions of the directory itself, which travel in the record of a cut. */
final class TopDirectory {
  private final ReplicaParts parts;
  private Optional<String> refusal = Optional.empty();

  /** The entry that this node has tried to set last, and what the directory had afterwards. */
  private List<Object> applied = List.of();

  TopDirectory(ReplicaParts parts) {
    this.parts = parts;
  }

  /** What the primary has to send. */
  Optional<FileEntry> change() throws IOException {
    parts.tree().checkRoot();
    DirectoryState state = parts.manifest().state();
    FileStat stat = FileStat.of(parts.tree().root());
    // In format 4 a joined server kept this mode, which must not replace the first server's.
    boolean asJoined =
        !state.hasTop()
            && state.getCuts() > 0
            && parts.owners().isOwn(stat)
            && stat.mode() == FileAudit.OWNER_ACCESS;
    if (asJoined || applied.equals(standing())) {
      return Optional.empty();
    }
    FileEntry.Builder entry =
        FileEntry.newBuilder().setKind(FileEntry.Kind.DIRECTORY).setMode(stat.mode());
    parts
        .owners()
        .describe(
            parts.tree().root(),
            stat,
            Optional.of(state.getTop()).filter(top -> state.hasTop()),
            entry);
    return Optional.of(entry.build()).filter(now -> !now.equals(state.getTop()));
  }

  private List<Object> standing() throws IOException {
    FileStat stat = FileStat.of(parts.tree().root());
    FileEntry top = parts.manifest().state().getTop();
    return List.of(
        top,
        stat.mode(),
        stat.specialMode(),
        stat.uid(),
        stat.gid(),
        parts.owners().matches(top, stat));
  }

  /** Makes a standby's directory follow. A mount point may belong to another user. */
  void restore() throws IOException {
    DirectoryState state = parts.manifest().state();
    if (!state.hasTop() || applied.equals(standing())) {
      return;
    }
    Path root = parts.tree().root();
    FileStat stat = FileStat.of(root);
    boolean mayChange = parts.owners().controls(root, stat);
    if (mayChange) {
      Metadata.set(root, state.getTop(), parts.owners());
    }
    refusal =
        Optional.of(
                "%s has other permissions than on the primary, and belongs to another user than Marmot; set them to %o"
                    .formatted(root, state.getTop().getMode()))
            .filter(why -> !mayChange && stat.mode() != state.getTop().getMode());
    applied = standing();
  }

  Optional<String> warning() {
    return refusal;
  }
}
