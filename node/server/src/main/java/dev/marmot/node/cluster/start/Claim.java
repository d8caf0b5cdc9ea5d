package dev.marmot.node.cluster.start;

import dev.marmot.node.cluster.identity.NodeDirectory;
import dev.marmot.node.config.Address;
import dev.marmot.node.config.NodeConfig;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.raft.ratis.RatisNode;
import dev.marmot.sqlite.apply.snapshot.Adoption;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.DatabaseFileException;
import dev.marmot.sqlite.file.db.DatabaseLock;
import dev.marmot.sqlite.file.db.Ownership;
import dev.marmot.sqlite.file.triggers.Cleanup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a start takes for itself before it changes anything: the SQLite file, the port, the
 * directory. A start that fails gives everything back as it was, so that the next one, with the
 * right options, finds no trace of it. Confined to the thread that opens and closes the node.
 */
public final class Claim implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Claim.class);
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private final Path database;
  private final DatabaseLock lock;
  private final NodeDirectory directory;
  private final List<Path> created;
  private final boolean newDirectory;
  private final boolean cleanFile;
  private boolean begun;

  private Claim(
      Path database,
      DatabaseLock lock,
      NodeDirectory directory,
      List<Path> created,
      boolean newDirectory,
      boolean cleanFile) {
    this.database = database;
    this.lock = lock;
    this.directory = directory;
    this.created = List.copyOf(created);
    this.newDirectory = newDirectory;
    this.cleanFile = cleanFile;
  }

  /**
   * Takes everything, or nothing.
   *
   * @throws IOException when the node cannot start; the message says why
   */
  public static Claim of(NodeConfig config) throws IOException {
    Path database = config.database();
    Path path = config.raft().directory();
    boolean there = Files.exists(database);
    if (!there && config.raft().join().isEmpty() && !NodeDirectory.hasIdentity(path)) {
      throw new IOException(noFile(config));
    }
    Ownership.check(database);
    Address bind = config.raft().bind();
    RatisNode.checkPort(bind.host(), bind.port());
    DatabaseLock lock = DatabaseLock.take(database, "node " + config.self().value());
    List<Path> created = missing(path);
    try {
      boolean newDirectory = created.contains(path) || isEmpty(path);
      boolean cleanFile =
          there && !Adoption.isReplicated(NodeDirectory.placeholder(path, database).holder());
      return new Claim(database, lock, NodeDirectory.open(path), created, newDirectory, cleanFile);
    } catch (IOException | RuntimeException e) {
      created.forEach(Claim::deleteEmpty);
      lock.undo();
      throw e;
    }
  }

  /** With neither file nor directory, a lost disk looks like a first start. */
  private static String noFile(NodeConfig config) {
    String join =
        config.raft().members().stream()
            .filter(member -> !member.id().equals(config.self()))
            .findFirst()
            .map(
                other ->
                    "--join %s --replace --bind %s --advertise %s in place of --bootstrap"
                        .formatted(
                            other.address(), config.raft().bind(), config.member().address()))
            .orElse(
                "--join and the raft address of another member, --replace, and its own address in --bind");
    return ("cannot open %s: there is no such file; if this node has lost its disk, keep the application stopped, create the directory and start with %s, which downloads the database;"
            + " if all nodes have, see `marmot snapshot restore`; for a new cluster, let the application create it, or check the path")
        .formatted(config.database(), join);
  }

  /** The directories that will be made, the innermost first. */
  private static List<Path> missing(Path path) {
    List<Path> missing = new ArrayList<>();
    for (Path each = path; each != null && !Files.exists(each); each = each.getParent()) {
      missing.add(each);
    }
    return missing;
  }

  public NodeDirectory directory() {
    return directory;
  }

  /** The node takes part: what it was made of stays, whatever happens. */
  public void begun() {
    begun = true;
  }

  @Override
  public void close() {
    directory.close();
    if (begun) {
      lock.close();
      return;
    }
    try {
      giveBack();
    } finally {
      lock.undo();
    }
  }

  private void giveBack() {
    if (newDirectory) {
      deleteTree(directory.path());
    }
    created.forEach(Claim::deleteEmpty);
    if (cleanFile) {
      try {
        var unused = new Cleanup(new DatabaseFile(database, LOCK_WAIT)).run();
      } catch (DatabaseFileException e) {
        // It binds the next start to nothing.
        log.atWarn()
            .addKeyValue("reason", e.getMessage())
            .log("cannot remove Marmot's tables after the failed start");
      }
    }
  }

  private static boolean isEmpty(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.findAny().isEmpty();
    }
  }

  private static void deleteTree(Path directory) {
    try {
      FileTrees.delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot remove %s, which the failed start created: %s; remove it by hand"
              .formatted(directory, e),
          e);
    }
  }

  private static void deleteEmpty(Path directory) {
    java.io.File file = directory.toFile();
    String[] children = file.list();
    if (children != null && children.length == 0 && !file.delete()) {
      log.atWarn().addKeyValue("directory", directory).log("cannot remove an empty directory");
    }
  }
}
