package dev.marmot.node.simulation.cluster;

import dev.marmot.node.replication.mirror.MirrorBehindException;
import dev.marmot.node.replication.mirror.MirrorKeeper;
import dev.marmot.node.simulation.DurableCopy;
import dev.marmot.node.simulation.SimulatedRaft;
import dev.marmot.node.simulation.oracle.Applications;
import dev.marmot.node.simulation.oracle.Commit;
import dev.marmot.node.simulation.oracle.LoggedRow;
import dev.marmot.node.simulation.oracle.RunLog;
import dev.marmot.node.simulation.oracle.Workload;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A server with its disk, on which Marmot starts, stops and fails. It reports to the history of the
 * round what happens to it.
 */
final class SqliteServer implements Interrupted.Listener {
  private static final int LOGGED_ROWS = 40;

  /** A commit for which the application waits, as with {@code marmot position}. */
  private record Unconfirmed(Commit commit, BooleanSupplier receipt) {}

  private record SyncedMirror(Path mirror, long position) {
    /** The keeper deletes other files in the mirror's directory. */
    DurableCopy in(Path file) {
      return new DurableCopy(mirror, Path.of(file + ".mirror-copy"));
    }
  }

  final int id;
  final Path file;
  final SimulatedRaft.Member raft;
  final VirtualTime time = new VirtualTime();
  private final Mix mix;
  private final Applications applications;
  private final RandomGenerator random;
  private final RunLog log;
  private final List<Unconfirmed> unconfirmed = new ArrayList<>();
  private @Nullable SqliteProcess process;
  private Optional<SyncedMirror> copiedMirror = Optional.empty();
  private boolean racing;
  private int lockRaces;

  /** On a new server, the application starts once the node has become ready. */
  private boolean joining;

  SqliteServer(
      int id,
      Path file,
      SimulatedRaft.Member raft,
      Mix mix,
      Applications applications,
      RandomGenerator random,
      RunLog log) {
    this.id = id;
    this.file = file;
    this.raft = raft;
    this.mix = mix;
    this.applications = applications;
    this.random = random;
    this.log = log;
    time.runBeforeLocks(this::beforeLock);
    new ClusterSettings(0, Set.of(1, 2, 3), SharedOptions.DEFAULT).saveAsFirst(file);
    String counters =
        Workload.COUNTER_COLUMNS.stream()
            .map(it -> "counter " + it)
            .collect(Collectors.joining("; "));
    // Under that rule a move to a deleted folder is undone, and otherwise the delete is.
    String rules = counters + (mix.seed() % 2 == 0 ? "; cascade project" : "");
    MergePolicy.MERGE.changed(PolicyRule.parse(rules), List.of()).saveAsFirst(file);
  }

  boolean isUp() {
    return process != null;
  }

  boolean isReachable() {
    return isUp() && !raft.isIsolated();
  }

  SqliteProcess process() {
    return Objects.requireNonNull(process, "the node is down");
  }

  void start() {
    note("starts");
    process = new SqliteProcess(this, mix, random);

    synced();
  }

  /** Runs a step of the process, in which a fault may strike. Does nothing while it is down. */
  void run(Consumer<SqliteProcess> step) {
    if (process == null) {
      return;
    }
    long before = process.position();
    try {
      step.accept(process);
      keepSyncedMirror();
      process.checkMirrorCanCatchUp();
      joining &= !process.isReady();
      if (process.position() != before) {
        note("is at " + process.position());
        applications.read(id);
      }
    } catch (Interrupted.Killed e) {
      note("is killed within a step");
      kill();
    } catch (Interrupted.Failed e) {
      note("retries a failed call later");
    } catch (MirrorBehindException e) {
      note("waits for its mirror");
    } catch (IllegalStateException e) {
      if (!String.valueOf(e.getMessage()).endsWith("being opened again; it is tried again")) {
        throw e;
      }
      note("retries an unreadable log later");
    }
  }

  private void keepSyncedMirror() {
    MirrorKeeper mirror = process().mirror;
    if (mix.faults().contains(Fault.POWER_LOSS)
        && mirror.position().equals(mirror.syncedPosition())
        && !syncedMirror().equals(copiedMirror)) {
      copiedMirror = syncedMirror();
      copiedMirror.ifPresent(it -> it.in(file).keep());
    }
  }

  private Optional<SyncedMirror> syncedMirror() {
    MirrorKeeper mirror = process().mirror;
    return mirror
        .view()
        .ready()
        .map(it -> new SyncedMirror(it.file(), mirror.syncedPosition().orElseThrow()));
  }

  void write() {
    if (joining) {
      return;
    }
    BooleanSupplier receipt = isUp() ? process().applier.fencing().receipt() : () -> false;
    applications.write(id).ifPresent(commit -> unconfirmed.add(new Unconfirmed(commit, receipt)));
  }

  /** The application commits between Marmot's next decision and its transaction. */
  void race() {
    racing = true;
  }

  /** The application commits before so many of the next schema locks, also while nodes recover. */
  void raceLocks(int count) {
    lockRaces = count;
  }

  private void beforeLock() {
    if (lockRaces > 0) {
      lockRaces--;
      note("waits for the write lock");
      write();
      write();
    }
  }

  /** Answers the application's waiting flushes. */
  void confirm() {
    if (!unconfirmed.isEmpty() && process().hasSentAll()) {
      unconfirmed.stream()
          .filter(it -> it.receipt().getAsBoolean())
          .forEach(it -> applications.round().confirmed(it.commit()));
      unconfirmed.clear();
    }
  }

  void kill() {
    if (process != null) {
      // If the mirror was synced after the copy, a power loss leaves all of it.
      copiedMirror = copiedMirror.filter(it -> syncedMirror().equals(Optional.of(it)));
      raft.stop();
      process.close();
      process = null;
      unconfirmed.clear();
    }
  }

  void losePower() {
    kill();
    raft.losePower(random);
    copiedMirror.ifPresent(it -> it.in(file).restore());
    applications.reconnect(id, new DurableCopy(file)::restore);
    applications.round().lostPower(id);
  }

  /** An empty server takes this one's place, as with {@code --replace}. */
  void replaceWith(Snapshot snapshot) {
    kill();
    applications.round().lostDisk(id);
    applications.reconnect(
        id,
        () -> {
          try {
            Files.delete(file);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          SqliteSnapshot.of(snapshot).place(file);
        });
    joining = true;
    raft.loseDirectory(snapshot.state().minEpochOf(id));
    start();
  }

  /** Ends all faults. */
  void heal() {
    racing = false;
    raft.reconnect();
    if (!isUp()) {
      start();
    }
    process().interrupted.at(0);
  }

  @Override
  public void synced() {
    if (mix.faults().contains(Fault.POWER_LOSS)) {
      new DurableCopy(file).keep();
    }
    raft.synced(process().store.state().position());
    applications.round().synced(id);
  }

  @Override
  public void beforeTransaction() {
    if (racing) {
      racing = false;
      write();
    }
  }

  @Override
  public void captured(CapturedChanges changes) {
    note("captures at %d up to %d".formatted(changes.base(), changes.maxSeq()));
    changes.rows().stream().limit(LOGGED_ROWS).forEach(row -> log.note(describe(row)));
    if (!process().applier.state().writers().mayWrite(id)) {
      return; // a standby sends nothing
    }
    for (RowImage row : changes.rows()) {
      if (!row.tombstone() && !row.resent() && !row.edit().hasBeforeImage()) {
        applications
            .round()
            .sentWhole(id, row, row.inserted() || row.edit().kind() == Edit.Kind.INSERT);
      }
    }
    log.count(
        "rows sent as patches",
        changes.rows().stream().filter(it -> it.edit().hasBeforeImage()).count());
    log.count("parts of large transactions", changes.complete() ? 0 : 1);
  }

  private String describe(RowImage row) {
    return "    n%d %s %s %s%s%s"
        .formatted(
            id,
            row.edit().kind(),
            row.table(),
            LoggedRow.values(row),
            row.over() ? " over" : "",
            row.resent() ? " resent" : "");
  }

  void note(String event) {
    log.note("n" + id + " " + event);
  }

  @Override
  public String toString() {
    return "n" + id + ": " + (process == null ? "down" : process);
  }
}
