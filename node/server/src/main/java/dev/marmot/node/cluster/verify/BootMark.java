package dev.marmot.node.cluster.verify;

import dev.marmot.raft.file.DurableFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Tells whether the server has crashed or lost power while this node ran. The node's directory has
 * the id of the boot for as long as the node runs. Thread-safe.
 */
final class BootMark implements Closeable {
  private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

  private final Path file;
  private final String boot;
  private volatile boolean crashed;

  /**
   * @param boot empty if it is not known, so that every kill counts as a crash
   */
  BootMark(Path directory, String boot) throws IOException {
    this.file = directory.resolve("boot");
    this.boot = boot;
    this.crashed = Files.exists(file) && (boot.isEmpty() || !Files.readString(file).equals(boot));
    if (!crashed) {
      write();
    }
  }

  static BootMark open(Path directory) throws IOException {
    return new BootMark(directory, Files.isReadable(BOOT_ID) ? Files.readString(BOOT_ID) : "");
  }

  /** Stays true over restarts, until {@link #checked}. */
  boolean hasCrashed() {
    return crashed;
  }

  /** The file is known to have all its rows. */
  void checked() throws IOException {
    write();
    crashed = false;
  }

  private void write() throws IOException {
    DurableFile.write(file, boot.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void close() throws IOException {
    if (!crashed) {
      Files.deleteIfExists(file);
    }
  }
}
