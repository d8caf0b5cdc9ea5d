package dev.marmot.node.backup.feed;

import dev.marmot.node.backup.save.SnapshotSaver;
import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.Holdings;
import dev.marmot.node.backup.store.StoreCheck;
import dev.marmot.node.backup.store.StoredFile;
import dev.marmot.node.config.StoreConfig;
import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.proto.v1.SaveSnapshotReply;
import dev.marmot.proto.v1.SaveSnapshotRequest;
import dev.marmot.raft.Failures;
import dev.marmot.sqlite.mirror.storage.SpoolSpan;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the snapshot store up to date: changes often, snapshots when they are due. Thread-safe. */
final class Archivist {
  /** Among the sinks; none of those can have this name. */
  static final String NAME = "_snapshots";

  private static final Logger log = LoggerFactory.getLogger(Archivist.class);

  private final RetainedChanges parts;
  private final StoreConfig config;
  private final Archive archive;
  private final SnapshotSaver saver;
  private final StoreOwner owner;
  private final BackupCheck check;
  private final StoreIncidents incidents = new StoreIncidents(System::nanoTime);
  private final SharedFolder folder;
  private final WriterClocks clocks;

  Archivist(RetainedChanges parts, StoreConfig config, SnapshotSaver saver, WriterClocks clocks) {
    this.clocks = clocks;
    this.owner = new StoreOwner(config, parts.book());
    this.parts = parts;
    this.config = config;
    this.archive = config.archive();
    this.saver = saver;
    this.check =
        new BackupCheck(
            new DueTask(parts.config().self() + "-backup-check", config.checkEvery()),
            new StoreCheck(archive, Feed.directory(parts.config())),
            incidents);
    this.folder = new SharedFolder(parts.config().self() + "-store-folder", archive, parts.book());
  }

  /** When this node last read the newest backup back without a fault; 0 for never. */
  long checkedMillis() {
    return check.goodMillis();
  }

  long snapshotMillis() {
    return owner.snapshotMillis();
  }

  Stream<String> warnings() {
    return Stream.of(owner.warnings(), check.warnings(), incidents.warnings(), folder.warnings())
        .flatMap(it -> it);
  }

  /** Stores a snapshot now, on the saver's thread. */
  CompletionStage<SaveSnapshotReply> save(SaveSnapshotRequest request) {
    String history = parts.book().history();
    if (history.isEmpty()) {
      throw new ControlException(
          Kind.UNAVAILABLE,
          "cannot store a snapshot yet: the leader of the order log has not answered; try again");
    }
    return saver.save(
        request,
        (snapshot, task) -> {
          long size = Files.size(snapshot.path());
          owner.claim(history);
          StoredFile saved =
              archive.save(
                  snapshot.path(),
                  snapshot.facts().getPositionIndex(),
                  history,
                  parts.config().replication().excluded(),
                  done -> task.step("storing the snapshot", () -> done, () -> size),
                  !check.foundDamagedChunk());
          return SaveSnapshotReply.newBuilder().setFile(saved.name()).setBytes(size);
        });
  }

  /** Saves a snapshot in the file that a request names, or else in the store. */
  static CompletionStage<SaveSnapshotReply> saveAnywhere(
      SaveSnapshotRequest request, SnapshotSaver saver, Optional<Archivist> archivist) {
    if (!request.getFile().isEmpty()) {
      return saver.save(request);
    }
    return archivist
        .orElseThrow(
            () ->
                new ControlException(
                    Kind.INVALID,
                    "cannot save a backup: this node has no snapshot-store; name a file"))
        .save(request);
  }

  private SpoolSpan span() {
    return parts
        .span()
        .orElseThrow(
            () ->
                new ControlException(
                    Kind.UNAVAILABLE, "cannot serve the feed: " + parts.waiting()));
  }

  /** What the store has says where to go on, so it may be emptied or exchanged. */
  void run(Duty duty) throws IOException, InterruptedException {
    String history = parts.book().history();
    owner.claim(history);
    Holdings holdings = owner.look();
    Optional<StoredFile> newest = holdings.newest(snapshot -> snapshot.history().equals(history));
    long reach = newest.map(holdings::reach).orElse(SinkBook.LOST);
    long oldest = span().oldest();
    if (newest.isPresent() && reach < oldest) {
      log.atWarn()
          .addKeyValue("after", reach)
          .addKeyValue("upTo", oldest)
          .log("changes are missing in the snapshot store; a new snapshot is made");
    }
    if (duty.sink().hasPosition() && reach < Math.min(oldest, duty.sink().getPosition())) {
      incidents.damaged("it lacks changes that the cluster had stored");
    }
    // The first cuts of a directory would store its files a second time.
    long first =
        newest.isEmpty() && parts.config().replicatesDirectory() ? span().newest() : oldest;
    long shipped = reach >= oldest ? reach : Math.max(first, holdings.shipped(history));
    Timetable schedule =
        new Timetable(
            newest
                .filter(it -> reach >= oldest)
                .map(it -> it.time().plus(config.every()))
                .orElse(Instant.MIN),
            shipped);
    schedule.current = newest.isPresent() && !archive.hasFormerLayout(newest.get());
    try (RetainedChanges.Place cursor = parts.after(shipped)) {
      while (!duty.isEnding() && history.equals(parts.book().history())) {
        long goal = span().newest();
        shipped = ship(history, cursor, shipped, goal, schedule.current);
        owner.shipped(history, shipped);
        incidents.checkClock(Instant.now());
        schedule.step(duty, history);
        if (schedule.hasBase) {
          parts.book().merge(duty.sink().toBuilder().setPosition(cursor.position()).build());
        }
        if (cursor.position() >= goal) {
          Thread.sleep(config.shipEvery().toMillis()); // the interval that was asked for
        }
      }
    } finally {
      check.stop();
    }
  }

  private long ship(
      String history, RetainedChanges.Place cursor, long after, long goal, boolean dated)
      throws IOException {
    return archive.ship(
        history,
        after,
        stored -> {
          List<FeedPiece> pieces =
              new ArrayList<>(
                  cursor.position() >= goal && cursor.isBetweenPositions()
                      ? List.of()
                      : cursor.next());
          pieces.replaceAll(clocks::correct);
          // Without an empty piece, a restore could not tell positions without changes from changes
          // that were not shipped. It has no time, so it never ends a restore to a point in time.
          if (pieces.isEmpty() && cursor.position() > stored) {
            pieces.add(FeedPiece.newBuilder().setPosition(cursor.position()).setLast(true).build());
          }
          int last = pieces.size() - 1;
          if (last >= 0) {
            cursor
                .settings()
                .ifPresent(
                    text ->
                        pieces.set(
                            last, pieces.get(last).toBuilder().setBackupSettings(text).build()));
          }
          return pieces;
        },
        Files.createDirectories(Feed.directory(parts.config())).resolve("shipment"),
        dated);
  }

  /** When snapshots are made; changes are shipped meanwhile. Confined to the duty's thread. */
  private final class Timetable {
    private static final Duration AFTER_FAILURE = Duration.ofMinutes(1);

    private final long first;
    private Instant due;
    private @Nullable CompletableFuture<SaveSnapshotReply> saving;
    private boolean failed;

    /**
     * Whether the last snapshot was made for a failed check; until one passes, the next waits for
     * its time.
     */
    private boolean mended;

    /** Whether the newest snapshot keeps earlier releases from reading what follows it. */
    private boolean current;

    /** Whether the store has a snapshot that the changes from the first position on continue. */
    private boolean hasBase;

    Timetable(Instant due, long first) {
      this.due = due;
      this.first = first;
      this.hasBase = !due.equals(Instant.MIN);
    }

    void step(Duty duty, String history) {
      mended &= check.hasFailed();
      boolean mends = saving == null && check.hasFailed() && !mended;
      if (saving == null && hasBase && !mends) {
        check.step(history);
      }
      if (saving == null && (isDue() || mends || (!current && !failed))) {
        mended = check.hasFailed();

        saving = save(SaveSnapshotRequest.getDefaultInstance()).toCompletableFuture();
      } else if (saving != null && saving.isDone()) {
        finish(saving, duty);
        saving = null;
      }
      if (!failed) {
        duty.succeeded();
      }
    }

    /** Also when the clock has gone back. */
    private boolean isDue() {
      Instant now = Instant.now();
      return now.isAfter(due) || due.isAfter(now.plus(config.every()).plus(Holdings.CLOCK_SLACK));
    }

    private void finish(CompletableFuture<SaveSnapshotReply> saved, Duty duty) {
      due = Instant.now().plus(AFTER_FAILURE);
      try {
        hasBase |= saved.join().getPositionIndex() >= first;
        if (hasBase) {
          due = Instant.now().plus(config.every());
        }
        current = true;
        check.makeDue();
        if (hasBase) {
          owner.prune(saved.join().getFile());
        }
        failed = false;
      } catch (CompletionException | IOException e) {
        failed = true;
        duty.show(Failures.root(e));
      }
    }
  }
}
