package dev.marmot.node.cli;

import dev.marmot.node.mirror.MirrorFiles;
import java.nio.file.Path;

/** Says what disk space a database's mirror needs. Pure functions of files. */
final class MirrorSpace {
  private MirrorSpace() {}

  static String line(Path database) {
    return "Disk: where all nodes write, each keeps a mirror of the database in its Raft directory, and needs %,d MiB free there to make it."
        .formatted((MirrorFiles.neededBytes(database) >> 20) + 1);
  }
}
