package dev.marmot.directory;

import dev.marmot.proto.v1.Cut;
import dev.marmot.proto.v1.CutPiece;
import dev.marmot.proto.v1.DirectoryReport;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.StageRequest;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follows the order log, and lets the node's files be the primary's or a standby's. */
final class Roles implements Closeable {
  private static final Logger log = LoggerFactory.getLogger(Roles.class);
  private static final long STANDBY_MILLIS = 100;
  private static final long SLICE_MILLIS = 100;
  private static final long OWNERS_MILLIS = 5_000;

  private final ReplicaParts parts;
  private final Manifest manifest;
  private final Pieces pieces;
  private final StagedFiles staged;
  private final Standby standby;
  private final Founding founding;
  private final ManifestImport download;
  private final LogRetention retention;
  private final Survey standbys;
  private final StandbyReaders readers;
  private final TopDirectory top;
  private final VolumeRoom room;
  private long ownersAt;

  private @Nullable Primary primary;
  private @Nullable CompletableFuture<LogPosition> startMark;
  private boolean caughtUp;
  private boolean behind;

  /** Why the files stopped counting although the term goes on. */
  private Optional<String> deposition = Optional.empty();

  Roles(ReplicaParts parts, UnseenFiles aside) {
    this.parts = parts;
    this.manifest = parts.manifest();
    this.pieces = new Pieces(parts.host().logs());
    this.readers = new StandbyReaders(parts);
    this.top = new TopDirectory(parts);
    this.room = new VolumeRoom(parts);
    this.staged = new StagedFiles(parts);
    this.standby = new Standby(parts, aside, pieces, staged, readers);
    this.founding = new Founding(parts);
    this.download = new ManifestImport(parts);
    this.retention = parts.retention();
    this.standbys = new Survey(parts);
    manifest.interruptClaims();
    manifest.commit();
  }

  /**
   * Returns after how many milliseconds to step again.
   *
   * @param urgent somebody waits for a standby's files
   */
  long step(boolean urgent) throws IOException {
    room.look();
    readers.releaseReplaced();
    boolean more = follow();
    if (primary != null && primary.hasOpenCut() && retention.isAwaited()) {
      // The cut may need this node's copy of that log, which goes on only after a commit.
      discardOpenCut();
      primary.startOver();
    }
    if (primary == null) {
      retention.allowSkips(manifest);
      parts.tree().checkRoot();
      more |= stepStandby(urgent);
    } else if (!primary.hasOpenCut()) {
      retention.allowSkips(manifest);
      retention.releaseAsPrimary(parts, standbys);
    }
    long pause = primary == null ? STANDBY_MILLIS : primary.step();
    return more ? 0 : pause;
  }

  /** Returns whether more entries can be read at once. */
  private boolean follow() throws IOException {
    OrderedLogs logs = parts.host().logs();
    long needed = retention.needed(logs);
    behind = needed > manifest.state().getPosition();
    if (behind) {
      depose("it has fallen behind the Raft logs");
      boolean founded = isFounded();
      if (mayChangeManifest() && download.step(needed)) {
        standby.reconsider();
        if (!founded) {
          standby.auditAll();
        }
        return true;
      }
    }
    long end = parts.now() + SLICE_MILLIS;
    boolean more = true;
    while (more && parts.now() < end) {
      more = manifest.state().getPosition() < logs.committed(LogId.ORDER) && readEntry(logs);
    }
    if (primary == null) {
      manifest.commit();
    }
    checkCaughtUp(logs);
    return more;
  }

  /** An empty entry proves that this node has read all that was committed before its start. */
  private void checkCaughtUp(OrderedLogs logs) {
    if (startMark == null || startMark.isCompletedExceptionally()) {
      OrderLogEntry empty = OrderLogEntry.newBuilder().setFormat(1).build();
      startMark = logs.propose(LogId.ORDER, empty.toByteString()).toCompletableFuture();
      var unused = startMark.thenRun(parts.wake());
    } else if (startMark.isDone() && !startMark.isCompletedExceptionally()) {
      caughtUp |= manifest.state().getPosition() >= startMark.join().index();
    }
  }

  private boolean mayChangeManifest() {
    return !isFounded() || standby.isAudited();
  }

  private boolean isFounded() {
    return manifest.state().getCuts() > 0;
  }

  /** Returns false if the entry has to wait. */
  private boolean readEntry(OrderedLogs logs) throws IOException {
    DirectoryState before = manifest.state();
    long position = before.getPosition() + 1;
    OrderedLogs.Read read = logs.read(LogId.ORDER, position);
    if (read instanceof OrderedLogs.Unavailable) {
      return false;
    }
    OrderItem item = Pieces.itemOf(read);
    DirectoryState next =
        Acceptance.after(before, item, parts.options().leftOut()).toBuilder()
            .setPosition(position)
            .build();
    if (next.getCuts() == before.getCuts()) {
      if (next.getTerm() != before.getTerm()) {
        endPrimary();
        deposition = Optional.empty();
      }
      manifest.state(next);
    } else if (primary != null && primary.isSending(item.getCut())) {
      manifest.state(next);
      primary.finish();
    } else {
      depose("a cut that it did not expect was committed");
      return mayChangeManifest() && apply(item.getCut(), next);
    }
    return true;
  }

  private boolean apply(Cut cut, DirectoryState next) throws IOException {
    List<Manifest.Source> sources = Pieces.of(cut, next.getPosition());
    if (!sources.stream().allMatch(one -> pieces.hasArrived(one) && !pieces.isCompacted(one))) {
      return false;
    }
    for (Manifest.Source source : sources) {
      CutPiece piece =
          pieces
              .read(source)
              .orElseThrow(() -> new IOException("a Raft log is being opened again"));
      pieces.keep(source, piece);
      for (FileChange change : piece.getChangesList()) {
        manifest.apply(change, source);
        if (cut.getNode() == parts.options().self()) {
          standby.suspect(change.getEntry().getPath()); // the file may have this cut already
        }
      }
    }
    manifest.dropDetached();
    standby.reconsider();
    manifest.state(next);
    if (next.getCuts() == 1) {
      standby.auditAll();
    }
    return true;
  }

  /** Returns whether it can go on at once. */
  private boolean stepStandby(boolean urgent) throws IOException {
    if (parts.host().applicationRuns()) {
      return false;
    }
    boolean elected = manifest.state().getPrimary() == parts.options().self();
    boolean more = false;
    if (isFounded()) {
      restoreOwners();
      more = standby.step(caughtUp, urgent || elected);
    } else {
      founding.step();
    }
    staged.cleanUp();
    if (isRestored()) {
      retention.releaseRestored(parts);
    }
    // An unread entry may be a cut of this node's earlier process.
    boolean readAll = manifest.state().getPosition() >= parts.host().logs().committed(LogId.ORDER);
    if (elected && caughtUp && readAll && !behind && isFitToServe()) {
      serve();
    }
    return more;
  }

  /** A package that is installed later creates the application's user. */
  private void restoreOwners() throws IOException {
    if (parts.now() >= ownersAt) {
      ownersAt = parts.now() + OWNERS_MILLIS;
      if (parts.owners().refresh()) {
        standby.auditAll();
      }
    }
    // As with its files, what the only server finds counts.
    if (caughtUp && !parts.host().otherServers().isEmpty()) {
      top.restore();
    }
  }

  private boolean isFitToServe() throws IOException {
    return isFounded() ? standby.isFitToServe() : founding.verdict().obstacle().isEmpty();
  }

  private void serve() throws IOException {
    readers.unlockAll();
    boolean keeps = standby.keepsOwnFiles();
    if (keeps || !isFounded() || !manifest.isRestored()) {
      manifest.keepDifferences();
      manifest.commit();
      parts.watcher().rescan();
    } else if (parts.formerlyExcluded().hasFiles()) {
      parts.watcher().rescan();
    }
    staged.cleanUp();
    deposition = Optional.empty();
    primary = new Primary(parts, top, keeps);
  }

  private void depose(String why) throws IOException {
    if (primary != null) {
      log.atWarn().addKeyValue("reason", why).log("the files of this node no longer replicate");
      deposition = Optional.of(why);
      endPrimary();
    }
  }

  private void endPrimary() throws IOException {
    Primary ending = primary;
    if (ending != null) {
      primary = null;
      standby.auditAll();
      ending.end();
      discardOpenCut();
      if (!parts.options().follows(DirectoryRule.AUDIT_AFTER_SERVING)) {
        var unused = parts.watcher().drain();
      }
    }
  }

  private void discardOpenCut() {
    DirectoryState state = manifest.state();
    manifest.rollback();
    manifest.state(state);
  }

  /** Returns to the last commit of the manifest after a step has failed. */
  void recover(Exception failure) throws IOException {
    manifest.rollback();
    if (failure instanceof ReplacedDirectoryException) {
      depose(String.valueOf(failure.getMessage()));
    }
    if (primary == null) {
      manifest.interruptClaims();
      manifest.commit();
      standby.auditAll();
    } else {
      primary.startOver();
    }
  }

  /** See {@link StagedFiles#receive}. */
  void stage(StageRequest request) throws IOException {
    staged.receive(request);
  }

  Optional<Primary> primary() {
    return Optional.ofNullable(primary);
  }

  boolean hasCaughtUp() {
    return caughtUp;
  }

  boolean isServing() {
    return primary != null && primary.hasBegun() && !manifest.state().getSeeding();
  }

  /** Whether the files have followed the manifest. */
  boolean isRestored() {
    return primary != null || !isFounded() || (standby.isAudited() && manifest.isRestored());
  }

  /** Why this node cannot serve as it is, and needs other nodes for that. */
  Optional<String> fault() {
    if (primary != null || !isFounded() || standby.keepsOwnFiles()) {
      return Optional.empty();
    } else if (behind) {
      return Optional.of(download.progress());
    } else if (standby.isStranded()) {
      return Optional.of(
          "its files differ from its last cut, and no other node can repair them now; start one, or continue with the files as they are by `marmot primary keep-unsent`");
    }
    return manifest.needsPeers()
        ? Optional.of("it is copying files from other nodes")
        : deposition.filter(why -> !standby.isAudited());
  }

  Optional<String> obstacle() {
    if (primary != null) {
      return Optional.empty();
    } else if (!isFounded()) {
      return behind ? Optional.of(download.progress()) : founding.verdict().obstacle();
    }
    return standby.isAudited() ? fault() : Optional.of("it is checking its files");
  }

  Optional<String> problem() {
    if (primary != null) {
      return isFounded() && !manifest.state().getSeeding()
          ? primary.problem()
          : Optional.of("it is sending the first files");
    }
    return isFounded()
        ? obstacle()
        : founding.verdict().problem().or(() -> Optional.of("it waits for the first files"));
  }

  /** Why the primary role belongs on another node. */
  Optional<String> shortage() {
    return room.shortage();
  }

  Stream<String> warnings() {
    return Stream.of(
            room.warning().stream(),
            parts.missed().warnings(),
            primary().stream().flatMap(Primary::warnings),
            parts.owners().warnings(),
            top.warning().stream(),
            parts.formerlyExcluded().warning(parts.options().self(), manifest).stream())
        .flatMap(Function.identity());
  }

  DirectoryReport report() {
    if (!isFounded()) {
      return founding.report();
    }
    DirectoryReport.Builder report =
        DirectoryReport.newBuilder()
            .setCuts(manifest.state().getCuts())
            .setComplete(obstacle().isEmpty() && !standby.keepsOwnFiles())
            .setHasRoom(room.isOffered());
    retention.restored().ifPresent(report::setRestored);
    return report.build();
  }

  /** Returns false unless this node waits for that decision. */
  boolean keepOwnFiles() {
    boolean stranded = primary == null && standby.isStranded();
    if (stranded) {
      standby.keepOwnFiles();
    }
    return stranded;
  }

  /** Takes a verification a step further. */
  void verify(Verification run) throws IOException {
    if (primary != null) {
      primary.verify(run);
    } else if (isFounded() && isRestored()) {
      standby.verify(run);
    }
  }

  @Override
  public void close() throws IOException {
    try (download;
        readers) {
      endPrimary();
    }
  }
}
