package dev.marmot.node.control.cli;

import dev.marmot.node.replication.mirror.MirrorFiles;
import java.nio.file.Path;

/** Says what disk space a database's mirror needs. Pure functions of files. */
final class MirrorSpace {
  private MirrorSpace() {}

  static String line(Path database) {
    return "Disk: " + MirrorFiles.notice(database);
  }
}
