package dev.marmot.node.replication.mirror;

import dev.marmot.node.replication.apply.LoggedBeforeImages;
import dev.marmot.node.replication.apply.MirrorApplier;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.sqlite.ChecksumMismatchException;
import dev.marmot.sqlite.KnownRows;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.capture.patch.MirrorLink;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.mirror.storage.Mirror;
import dev.marmot.sqlite.mirror.storage.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a node its mirror, and replaces one that has failed (docs/internals/merging.md#the-mirror).
 * Call its methods inside {@link #attempt}, unless they say otherwise.
 *
 * <p>Invariant: in the state {@link MirrorState.Applying} a mirror is open, and it is not a
 * {@linkplain KeptMirror#isFormer former} one.
 */
final class MirrorSupply {
  private static final Logger log = LoggerFactory.getLogger(MirrorKeeper.class);

  private final MirrorParts parts;
  private final SqliteReplicaStore store;
  private final MirrorFiles files;
  private final MirrorLink link;
  private final LoggedBeforeImages logged;
  private final RetryPause pause;

  /** Fair, so that the applier gets its turn between two steps of the mirror's thread. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private volatile @Nullable KeptMirror mirror;
  private volatile MirrorState state = MirrorState.COMING;

  /** Whether no copy of the file can be its mirror. Since it applies no rows, that stays so. */
  private volatile boolean fileIsInexact;

  private boolean closed;

  /** Something that fails if the mirror does. */
  interface Work {
    void run() throws IOException;
  }

  MirrorSupply(MirrorParts parts, MirrorLink link) {
    this.parts = parts;
    this.store = parts.store();
    this.files = parts.files();
    this.link = link;
    this.pause = new RetryPause(store.options().steadyClock());
    this.logged = new LoggedBeforeImages(parts.logs(), parts.chunks(), parts.rules(), store::state);
  }

  /** Null without one. Thread-safe. */
  @Nullable KeptMirror mirror() {
    return mirror;
  }

  /** Thread-safe. */
  MirrorState state() {
    return state;
  }

  /** Thread-safe. */
  boolean applies() {
    return state instanceof MirrorState.Applying;
  }

  /** What the order log tells of a key while the file stands still; else null. Thread-safe. */
  @Nullable RowImage logged(long keyHash) {
    return fileIsInexact && parts.isNeeded() ? logged.find(keyHash) : null;
  }

  /** Completes or takes back the replacement by a snapshot, and opens the mirror. */
  void reopen() throws IOException {
    Optional<Path> next = files.next();
    if (next.isPresent()
        && SqliteSnapshot.openUnchanged(next.get()).state().position() <= parts.filePosition()) {
      replaceWith(next.get());
    }
    Optional<Path> current = files.current().filter(parts.uses()::accepts);
    files.deleteAllBut(current.isPresent() ? List.of(current.get(), files.outbox()) : List.of());
    if (current.isPresent() && mirror == null) {
      resume(open(current.get()));
    }
  }

  private void replaceWith(Path file) throws IOException {
    store.sync(); // a power loss must not take the file back to before this mirror
    state = MirrorState.COMING;
    // A capture that has found the present mirror must be able to finish with it.
    store.policy().betweenCaptures(() -> closeMirror("its mirror is being rebuilt"));
    resume(open(files.promote(file)));
  }

  private KeptMirror open(Path file) throws IOException {
    OpenMirror open =
        new OpenMirror(
            file,
            store.options(),
            it -> new MirrorApplier(parts.logs(), parts.chunks(), it, parts.rules()));
    try {
      KeptMirror opened = new KeptMirror(parts, open);
      if (opened.isFormer() || !open.standing().isExact()) {
        opened.withholdFeed();
      }
      link.attach(file, files.outbox());
      opened.publish();
      opened.omitIndexes(); // reopens it, with the feed as it is set by now
      mirror = opened;
      fileIsInexact = opened.isFormer();
      return opened;
    } finally {
      if (mirror == null) {
        open.close();
      }
    }
  }

  private void resume(KeptMirror opened) {
    if (opened.isFormer()) {
      awaitSnapshot("after an upgrade, all nodes take their mirrors from the farthest one");
    } else {
      state = MirrorState.APPLYING;
    }
  }

  private void awaitSnapshot(String why) {
    lose(
        files
            .shortage(true)
            .<MirrorState>map(MirrorState.Missing::new)
            .orElse(new MirrorState.AwaitsSnapshot(why, parts.filePosition(), 0)));
  }

  private void lose(MirrorState next) {
    state = next;
    parts.view().hide(next.lack().orElseThrow().why());
  }

  /** The mirror has stopped before another node's seed. */
  void stoppedAt(long seed) {
    log.atWarn().addKeyValue("position", seed).log("another node has seeded a mirror");
    lose(
        new MirrorState.AwaitsSnapshot(
            "another node has seeded a mirror, and this one takes it from a snapshot", seed, 0));
  }

  /** Goes on with the stored mirror, or copies the file, or else asks for a snapshot. */
  void supply() throws IOException {
    if (applies() || state instanceof MirrorState.AwaitsSnapshot || !pause.isOver(true)) {
      return;
    }
    reopen();
    KeptMirror stored = mirror;
    if (stored != null) {
      resume(stored);
      return;
    }
    if (!fileIsInexact) {
      Optional<String> shortage = files.shortage(false);
      if (shortage.isPresent()) {
        lose(new MirrorState.Missing(shortage.get()));
        return;
      }
      state = MirrorState.COMING;
      logged.restart();
      if (make(() -> store.mirrorSource().exact(), copy -> {})) {
        return;
      }
      fileIsInexact = true;
    }
    awaitSnapshot("it has no mirror, and takes one from another node's snapshot");
  }

  /** Makes the mirror of a sealed copy of the file; false if there is no such copy. */
  private boolean make(Supplier<Optional<Path>> copier, Consumer<Path> note) throws IOException {
    ChunkIndex.Hold hold = parts.chunks().hold();
    try (hold) {
      Optional<Path> copy = copier.get();
      if (copy.isEmpty()) {
        return false;
      }
      try {
        note.accept(copy.get());
        replaceWith(copy.get());
      } finally {
        Files.deleteIfExists(copy.get());
      }
      long position = Objects.requireNonNull(mirror).position();
      log.atInfo().addKeyValue("position", position < 0 ? "none" : position).log("mirror made");
      return true;
    }
  }

  /** Copies the application's file. The rows under its pending keys follow through the log. */
  void makeForReaders() throws IOException {
    KeptMirror now = mirror;
    if ((now != null && !now.lacksRowsForGood()) || !pause.isOver(false)) {
      return;
    }
    Optional<String> obstacle = files.shortage(false);
    if (obstacle.isEmpty() && !store.schema().isOrdered()) {
      obstacle = Optional.of("its mirror is made when this node's schema change has replicated");
    }
    if (obstacle.isPresent()) {
      if (now == null) {
        lose(new MirrorState.Missing(obstacle.get()));
      }
      return;
    }
    if (now != null) {
      pause.begin();
    }
    Set<Long> unknown = new HashSet<>();
    var unused =
        make(
            () -> {
              try (StagedReplica copy = store.stage()) {
                unknown.addAll(copy.unknown());
                return Optional.of(SqliteSnapshot.of(copy.seal()).path());
              }
            },
            copy -> Mirror.noteUnknown(copy, unknown));
  }

  /** See {@link MirrorGate#seed}. */
  void seed(long after, KnownRows others) throws IOException {
    MirrorState waiting = state;
    if (!(waiting instanceof MirrorState.AwaitsSnapshot) || !parts.isNeeded()) {
      return;
    }
    log.atWarn().log("no reachable member has a mirror: seeding one from this node's file");
    KeptMirror stopped = mirror;
    if (stopped != null && !stopped.isFormer()) {
      stopped.open().reseed(after);
      stopped.withholdFeed();
      state = MirrorState.APPLYING;
      return;
    }
    state = MirrorState.COMING; // so that no other node begins to seed meanwhile
    Optional<Seed> seed = Optional.of(Seed.after(Math.max(after, parts.filePosition())));
    KnownRows own = keys -> link.beforeImages(keys, parts.filePosition());
    LongStream.Builder estimated = LongStream.builder();
    try {
      var unused =
          make(
              () ->
                  Optional.of(store.mirrorSource().estimated(own.or(logged).or(others), estimated)),
              copy -> {
                Mirror.noteEstimates(copy, seed, estimated.build().toArray());
                if (stopped != null && stopped.position() >= parts.filePosition()) {
                  Mirror.inheritSpool(copy, stopped.open().file());
                }
              });
    } catch (SqliteReplicationException e) {
      if (stopped == null || !stopped.equals(mirror) || Thread.currentThread().isInterrupted()) {
        throw e;
      }
      // The copy has failed, and the former mirror has the only before-images.
      log.atWarn().addKeyValue("reason", e.getMessage()).log("no mirror seeded; trying again");
      pause.begin();
      lose(new MirrorState.Missing("cannot seed a mirror: " + e.getMessage()));
    }
  }

  /**
   * Runs the installation of a snapshot into the file, and keeps a copy as the mirror. Call it
   * outside {@link #attempt}, since a failure of the installation is the caller's.
   *
   * @param replaces whether the present mirror cannot follow the file after that
   * @param needs whether the file needs a mirror then
   */
  void install(Path snapshot, boolean replaces, boolean needs, Runnable install) {
    KeptMirror before = mirror;
    if (before != null && before.isFormer()) {
      attempt(() -> logged.fillOutbox(link)); // earlier releases kept no outbox
    }
    if (replaces && (needs || before != null) && files.hasRoomFor(snapshot, needs)) {
      attempt(() -> files.copyAsNext(snapshot));
    }
    try {
      install.run();
    } finally {
      attempt(this::reopen);
    }
    if (replaces && (mirror == null || mirror.equals(before))) {
      attempt(
          () -> {
            if (needs || before != null) {
              throw new IOException(
                  "cannot copy the snapshot; check the space in " + files.directory());
            }
            forget("it is not needed");
          });
    }
  }

  /** Runs several attempts without another thread's between them. Thread-safe. */
  void exclusively(Runnable attempts) {
    lock.lock();
    try {
      attempts.run();
    } finally {
      lock.unlock();
    }
  }

  /** Does some work under the lock. After a failure the mirror waits or is deleted. Thread-safe. */
  void attempt(Work work) {
    lock.lock();
    try {
      if (!closed) {
        work.run();
      }
    } catch (IOException | RuntimeException e) {
      if (Thread.currentThread().isInterrupted()) {
        log.atDebug().setCause(e).log("the mirror was interrupted");
        close(); // the node stops, and the next start needs the mirror
      } else {
        failed(e);
      }
    } finally {
      lock.unlock();
    }
  }

  private void failed(Exception why) {
    log.atDebug().setCause(why).log("the mirror failed");
    pause.begin();
    try {
      if (parts.isNeeded() && Mirror.isDiskFault(why) && files.current().isPresent()) {
        suspend(why);
      } else {
        giveUp(why);
      }
    } catch (IOException | RuntimeException e) {
      log.atWarn().setCause(e).log("cannot clean up after a failure of the mirror");
    }
  }

  /** Keeps the mirror, and opens it again at once, so that captures still have before-images. */
  private void suspend(Exception why) throws IOException {
    log.atWarn().addKeyValue("reason", why.getMessage()).log("the mirror waits for its disk");
    String text =
        "its mirror cannot be written (%s); free space in %s, or repair that disk"
            .formatted(why.getMessage(), files.directory());
    state = MirrorState.COMING;
    try {
      store.policy().betweenCaptures(() -> closeMirror(text));
      var unused = open(files.current().orElseThrow());
    } finally {
      state = new MirrorState.Suspended(text);
    }
  }

  private void giveUp(Exception why) throws IOException {
    log.atWarn().addKeyValue("reason", why.getMessage()).log("rebuilding the mirror");
    String text = "its mirror is being rebuilt: " + why.getMessage();
    lose(
        why instanceof ChecksumMismatchException migration
            ? new MirrorState.AwaitsSnapshot(text, migration.position(), migration.author())
            : new MirrorState.Missing(text));
    delete(text);
  }

  /** Deletes the mirror although it has not failed, so the next one is made without a pause. */
  void forget(String why) throws IOException {
    state = MirrorState.COMING;
    pause.end();
    delete(why);
  }

  private void delete(String why) throws IOException {
    fileIsInexact = false;
    parts.chunks().keepFor(null);
    closeMirror(why);
    files.deleteAllBut(List.of());
  }

  private void closeMirror(String why) {
    KeptMirror now = mirror;
    mirror = null;
    parts.view().hide(why);
    link.detach();
    if (now != null) {
      now.open().close();
    }
  }

  /** Thread-safe. */
  void close() {
    exclusively(
        () -> {
          closed = true;
          state = MirrorState.COMING;
          store.policy().betweenCaptures(() -> closeMirror("this node is stopping"));
        });
  }
}
