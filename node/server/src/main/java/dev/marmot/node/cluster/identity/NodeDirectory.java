package dev.marmot.node.cluster.identity;

import dev.marmot.node.replication.order.EpochCounter;
import dev.marmot.node.replication.order.EpochHistory;
import dev.marmot.node.replication.order.StartNumber;
import dev.marmot.node.replication.order.Starts;
import dev.marmot.proto.v1.NodeIdentity;
import dev.marmot.raft.file.DurableFile;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.db.ValueFiles;
import dev.marmot.sqlite.machine.store.Placeholder;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * This node's own directory under raft-path: its identity, its epoch counter, its raft logs. Locked
 * against a second process while open. Thread-safe.
 */
public final class NodeDirectory implements AutoCloseable {
  private final Path path;
  private final Closeable lockFile;

  private NodeDirectory(Path path, Closeable lockFile) {
    this.path = path;
    this.lockFile = lockFile;
  }

  /**
   * Creates the directory when it is missing and locks it.
   *
   * @throws IOException when it cannot be used, or another process uses it; the message says so
   */
  public static NodeDirectory open(Path path) throws IOException {
    FileChannel channel = lockFile(path);
    FileLock lock;
    try {
      lock = channel.tryLock();
    } catch (OverlappingFileLockException e) {
      lock = null;
    }
    if (lock == null) {
      channel.close();
      throw new IOException(
          "cannot use directory %s: another process uses it; stop that node first".formatted(path));
    }
    return new NodeDirectory(path, channel);
  }

  /** For a caller that only reads: creates nothing, changes no permissions and takes no lock. */
  public static NodeDirectory readOnly(Path path) {
    return new NodeDirectory(path, () -> {});
  }

  private static FileChannel lockFile(Path path) throws IOException {
    try {
      PrivateFiles.directory(path);
      return FileChannel.open(
          path.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (IOException e) {
      String why = e instanceof PrivateFiles.OfAnotherUser ? e.getMessage() : FileFaults.advice(e);
      throw new IOException("cannot use directory %s (from raft-path): %s".formatted(path, why), e);
    }
  }

  /** What the directory says about its node; empty when it is new. */
  public synchronized Optional<NodeIdentity> identity() throws IOException {
    return DurableFile.read(
        path.resolve("identity"), NodeIdentity.parser(), "restore it from a backup");
  }

  /** Writes the identity durably. */
  public synchronized void identity(NodeIdentity identity) throws IOException {
    DurableFile.write(path.resolve("identity"), identity.toByteArray());
  }

  /** The epoch counter in this directory. */
  public EpochCounter epochCounter() throws IOException {
    return FileEpochCounter.open(path.resolve("epoch"));
  }

  /** A new directory of a node that had another one before. */
  public void epochsAfter(long newest) throws IOException {
    FileEpochCounter.open(path.resolve("epoch")).keep(EpochHistory.after(newest));
  }

  /** The starts that it knows. */
  public Starts starts() throws IOException {
    Path file = path.resolve("generation");
    try {
      return Files.exists(file) ? Starts.parse(Files.readString(file)) : Starts.NONE;
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "cannot read %s: it is damaged (%s); restore it from a backup"
              .formatted(file, e.getMessage()),
          e);
    }
  }

  /**
   * Gives the file and this directory the number of a start.
   *
   * @param file writes it there, durably
   */
  public StartNumber begin(Optional<StartNumber> found, Consumer<StartNumber> file)
      throws IOException {
    Starts next = starts().intending(found, new SecureRandom());
    starts(next);
    StartNumber start = next.intended().orElseThrow();
    file.accept(start);
    starts(next.begun());
    return start;
  }

  private void starts(Starts starts) throws IOException {
    DurableFile.write(
        path.resolve("generation"), starts.toString().getBytes(StandardCharsets.UTF_8));
  }

  /** The cluster that a recovery by force is making of this directory; empty when none is. */
  public Optional<String> recovering() throws IOException {
    Path file = path.resolve("recovering");
    return Files.exists(file)
        ? Optional.of(Files.readString(file)).filter(cluster -> !cluster.isEmpty())
        : Optional.empty();
  }

  /** Writes durably that such a recovery goes on, or that it is done. */
  public void recovering(Optional<String> cluster) throws IOException {
    DurableFile.write(
        path.resolve("recovering"), cluster.orElse("").getBytes(StandardCharsets.UTF_8));
  }

  /** The member through which this node was told to join a cluster; empty when it was not. */
  public Optional<String> told() throws IOException {
    return text("told");
  }

  private Optional<String> text(String name) throws IOException {
    Path file = path.resolve(name);
    return Files.exists(file) ? Optional.of(Files.readString(file)) : Optional.empty();
  }

  /** Writes that durably. */
  public void told(String member) throws IOException {
    DurableFile.write(path.resolve("told"), member.getBytes(StandardCharsets.UTF_8));
  }

  /** Where the others reached this node when it ran last. */
  public Optional<String> address() throws IOException {
    return text("address");
  }

  /** Writes that durably. */
  public void address(String own) throws IOException {
    if (!address().equals(Optional.of(own))) {
      DurableFile.write(path.resolve("address"), own.getBytes(StandardCharsets.UTF_8));
    }
  }

  /** The last release of the application that was found healthy. */
  public Optional<String> release() throws IOException {
    return text("release");
  }

  /** Writes that durably. */
  public void release(String name) throws IOException {
    DurableFile.write(path.resolve("release"), name.getBytes(StandardCharsets.UTF_8));
  }

  /** What the operator decided about a file that changed; empty when there is nothing to do. */
  public Optional<ResetNote> reset() throws IOException {
    try {
      return text("reset").filter(text -> !text.isEmpty()).map(ResetNote::parse);
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "cannot read %s: %s; delete it, and run `marmot reset` again"
              .formatted(path.resolve("reset"), e.getMessage()),
          e);
    }
  }

  /** Writes that durably. */
  public void reset(Optional<ResetNote> note) throws IOException {
    if (note.isPresent() || Files.exists(path.resolve("reset"))) {
      String text = note.map(ResetNote::toString).orElse("");
      DurableFile.write(path.resolve("reset"), text.getBytes(StandardCharsets.UTF_8));
    }
  }

  /** Where snapshots are made, and kept while they come. */
  public Path snapshots() {
    return path.resolve("snapshots");
  }

  /** The bytes of the large values that its logs and rows in flight name. */
  public ValueFiles values() {
    return ValueFiles.in(path.resolve("values"));
  }

  /** The conflict archive: lost rows that no longer fit the conflict log. Created durably. */
  public Path conflicts() throws IOException {
    Path archive = path.resolve("conflicts");
    if (!Files.isDirectory(archive)) {
      Files.createDirectory(archive);
      try (FileChannel parent = FileChannel.open(path)) {
        parent.force(true);
      }
    }
    return archive;
  }

  /** Where the raft logs live. */
  public Path raftLogs() {
    return raftLogs(path);
  }

  /** The same for the node with this directory. */
  public static Path raftLogs(Path directory) {
    return directory.resolve("raft");
  }

  public Path path() {
    return path;
  }

  @Override
  public void close() {
    try {
      lockFile.close();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot unlock directory " + path + ": " + e.getMessage(), e);
    }
  }

  /** Whether a node has started in a directory, which need not be there. */
  public static boolean hasIdentity(Path path) {
    return Files.exists(path.resolve("identity"));
  }

  /** Where Marmot's tables are while the database has none of the application's. */
  public static Placeholder placeholder(Path directory, Path database) {
    return new Placeholder(database, directory.resolve("placeholder.db"));
  }

  /** The process that has a directory open, as far as Linux shows it to this one. */
  public static Optional<ProcessHandle> user(Path path) throws IOException {
    Path lock = path.resolve("lock").toRealPath();
    return ProcessHandle.allProcesses()
        .filter(
            process -> {
              File[] open = new File("/proc/" + process.pid() + "/fd").listFiles();
              return open != null
                  && Stream.of(open).anyMatch(descriptor -> leadsTo(descriptor.toPath(), lock));
            })
        .findAny();
  }

  private static boolean leadsTo(Path link, Path file) {
    try {
      return Files.readSymbolicLink(link).equals(file) && Files.isSameFile(link, file);
    } catch (IOException e) {
      return false; // it has just been closed
    }
  }
}
