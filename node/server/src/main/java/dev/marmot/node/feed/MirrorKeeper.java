package dev.marmot.node.feed;

import dev.marmot.node.replication.Donation;
import dev.marmot.node.replication.Loop;
import dev.marmot.node.replication.Replicator;
import dev.marmot.node.replication.apply.MirrorApplier;
import dev.marmot.node.replication.order.Floors;
import dev.marmot.node.units.Backoff;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.feed.Mirror;
import dev.marmot.sqlite.feed.SpoolSpan;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.VersionPolicy;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the mirror, has it follow the order log, and makes it anew when it cannot
 * (docs/internals/feed.md#the-mirror). Thread-safe; from its start on it works on a thread of its
 * own.
 */
final class MirrorKeeper implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MirrorKeeper.class);
  private static final long ROUND_MILLIS = 1_000;
  private static final long SPARE_BYTES = 256 << 20;
  private static final long LEAST_SPOOL_BYTES = 16 << 20;

  /** What comes within this time shares a transaction. */
  private static final long GATHER_MILLIS = 20;

  /** The raft logs keep what the mirror needs, but no longer than this. */
  private static final Duration MOST_LAG = Duration.ofHours(1);

  private final FeedParts parts;
  private final Replicator replicator;
  private final OrderedLogs logs;
  private final Path directory;
  private final Loop loop;
  private final BooleanSupplier wanted;
  private final Backoff backoff = new Backoff(Duration.ofMinutes(10));

  /** Begins the name of a mirror that was made of this file, for this cluster and these tables. */
  private final String prefix;

  private volatile @Nullable Following following;
  private SpoolSpan span = new SpoolSpan(-1, -1, 0);
  private long roundNanos = System.nanoTime();
  private long goal = -1;
  private long goalNanos = System.nanoTime();

  private record Following(Path file, Mirror mirror, MirrorApplier applier) {
    ReplicaState state() {
      return mirror.replica().state();
    }
  }

  /**
   * Opens the mirror that is there. Call it before the logs hand over entries: their chunks must be
   * kept for it.
   *
   * @param wanted while it is not, there is no mirror. Without the feed it has no spool
   */
  MirrorKeeper(
      FeedParts parts,
      String cluster,
      Replicator replicator,
      OrderedLogs logs,
      BooleanSupplier wanted) {
    this.wanted = wanted;
    this.parts = parts;
    this.replicator = replicator;
    this.logs = logs;
    this.directory = parts.directory().resolve("mirror");
    this.prefix =
        "%016x-"
            .formatted(
                NameIds.of(
                    cluster + " " + replicator.state().file() + " " + parts.options().excluded()));
    this.loop = new Loop(parts.config().self() + "-mirror", this::step);
    replicator.onEntry(
        () -> {
          if (following != null || parts.config().feed().enabled()) {
            loop.wake();
          }
        });
    if (Files.exists(directory)) {
      reopen();
    }
  }

  private void reopen() {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, prefix + "*.db")) {
      for (Path file : files) {
        if (parts
            .config()
            .replication()
            .versionDependent()
            .filter(replicate -> VersionPolicy.contradicts(file, replicate))
            .isPresent()) {
          throw new IOException("version-dependent-tables has changed");
        }
        follow(file);
      }
    } catch (IOException | RuntimeException e) {
      giveUp(e);
    }
  }

  void start() {
    loop.start();
  }

  private long step() throws InterruptedException {
    try {
      if (!wanted.getAsBoolean()) {
        discard();
        return ROUND_MILLIS;
      }
      Following now = following;
      return now == null ? make() : advance(now);
    } catch (IOException | RuntimeException e) {
      if (!Thread.currentThread().isInterrupted()) {
        giveUp(e);
      }
      backoff.pause();
      return 0;
    }
  }

  private void discard() throws IOException {
    if (following != null) {
      parts.view().hide("it is not needed");
      replicator.chunks().keepFor(null);
      closeMirror();
    }
    if (Files.exists(directory)) {
      FileTrees.delete(directory);
    }
  }

  private long make() throws IOException, InterruptedException {
    if (replicator.snapshotNeeded().isPresent() || replicator.state().position() < 0) {
      return ROUND_MILLIS;
    }
    FileTrees.delete(directory);
    long needed = 2 * Files.size(parts.config().database());
    if (Files.getFileStore(Files.createDirectories(directory)).getUsableSpace() < needed) {
      throw new IOException("it needs %,d free bytes in %s".formatted(needed, directory));
    }
    try (Donation donation = replicator.donate(Donation.Purpose.ANOTHER_NODE)) {
      while (!donation.step()) {
        Thread.sleep(GATHER_MILLIS); // a donation does not tell when it can go on
      }
      // Readers of a former one may still have it open, and SQLite finds its other files by name.
      Path file = directory.resolve(prefix + UUID.randomUUID() + ".db");
      follow(Files.move(((SqliteSnapshot) donation.seal()).path(), file));
    }
    log.atInfo()
        .addKeyValue("position", span.newest())
        .log(
            parts.config().feed().enabled()
                ? "the feed begins here"
                : "keeping a mirror for rollbacks");
    return 0;
  }

  private void follow(Path file) throws IOException {
    Mirror mirror = Mirror.open(file, parts.options());
    Following now;
    try {
      if (!parts.config().feed().enabled()) {
        mirror.withoutSpool();
      }
      now = new Following(file, mirror, new MirrorApplier(logs, replicator.chunks(), mirror));
    } catch (RuntimeException e) {
      mirror.close();
      throw e;
    }
    following = now;
    goal = -1;
    span = new SpoolSpan(-1, -1, 0);
    round(now);
    parts.view().show(file, span);
  }

  private long advance(Following now) throws IOException, InterruptedException {
    if (now.state().position() < Floors.needed(logs)) {
      throw new IOException("the raft logs no longer hold the entries that it needs");
    }
    boolean applied = now.applier().step();
    if (System.nanoTime() - roundNanos > TimeUnit.MILLISECONDS.toNanos(ROUND_MILLIS)) {
      round(now);
    }
    long position = now.state().position();
    parts.view().show(now.file(), new SpoolSpan(span.oldest(), position, span.bytes()));
    if (!applied) {
      return ROUND_MILLIS;
    }
    backoff.reset();
    if (position >= logs.committed(LogId.ORDER)) {
      Thread.sleep(GATHER_MILLIS); // what comes meanwhile shares a transaction
    }
    return 0;
  }

  private void round(Following now) throws IOException {
    roundNanos = System.nanoTime();
    if (now.state().position() > span.newest()) {
      now.mirror().sync();
      replicator.chunks().keepFor(now.state());
    }
    // The raft logs need this disk more: where it is nearly full, the spool only uses its pages
    // again.
    long room =
        directory.toFile().getUsableSpace() < SPARE_BYTES
            ? Math.max(LEAST_SPOOL_BYTES, span.bytes())
            : Long.MAX_VALUE;
    span =
        now.mirror()
            .trim(
                Math.min(room, parts.config().feed().mostBytes()), parts.config().feed().mostAge());
    if (span.newest() >= goal) {
      goal = replicator.state().position();
      goalNanos = roundNanos;
    } else if (roundNanos - goalNanos > MOST_LAG.toNanos()) {
      throw new IOException("it lags by more than %d minutes".formatted(MOST_LAG.toMinutes()));
    }
  }

  /** Whatever is wrong with a mirror must not hold the cluster back; a full disk even gets room. */
  private void giveUp(Exception why) {
    log.atWarn().addKeyValue("reason", why.getMessage()).log("rebuilding the mirror");
    log.atDebug().setCause(why).log("the mirror failed");
    parts.view().hide("its mirror is being rebuilt: " + why.getMessage());
    replicator.chunks().keepFor(null);
    closeMirror();
  }

  private void closeMirror() {
    Following open = following;
    following = null;
    if (open != null) {
      open.mirror().close();
    }
  }

  @Override
  public void close() {
    loop.close();
    parts.view().hide("this node is stopping");
    closeMirror();
  }
}
