package dev.marmot.directory;

import dev.marmot.proto.v1.DirectoryState;
import java.io.IOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps the files of a node that is not the primary equal to its manifest. */
final class Standby {
  private static final Logger log = LoggerFactory.getLogger(Standby.class);

  /** Cuts that come within this time share their syncs. */
  private static final long GATHER_MILLIS = 100;

  private static final long SLICE_MILLIS = 50;

  private final ReplicaParts parts;
  private final Manifest manifest;
  private final FileAudit audit;
  private final UnseenFiles aside;
  private final Restorer restorer;
  private final Survey survey;
  private final StandbyReaders readers;
  private final NavigableSet<String> suspects = new TreeSet<>();

  private boolean audited;
  private Fallback fallback = Fallback.UNKNOWN;
  private long restoreAt;

  /** The last term before which it has rid the databases of readers. */
  private long clearedTerm;

  /** What replaces the files of the last writer that differ from its last cut. */
  private enum Fallback {
    UNKNOWN,
    /** No other node has the cluster's files now, so these must stay untouched. */
    NONE,
    OTHER_NODE,
    /** The files count as they are. */
    OWN_FILES
  }

  Standby(
      ReplicaParts parts,
      UnseenFiles aside,
      Pieces pieces,
      StagedFiles staged,
      StandbyReaders readers) {
    this.readers = readers;
    this.parts = parts;
    this.manifest = parts.manifest();
    this.audit = new FileAudit(parts);
    this.aside = aside;
    this.restorer = new Restorer(parts, audit, aside, pieces, staged, readers);
    this.survey = new Survey(parts);
    auditAll();
  }

  /** No cut is applied until every path has been compared with the manifest as it is now. */
  void auditAll() {
    parts.watcher().rescan();
    audited = false;
    fallback = Fallback.UNKNOWN;
    survey.forget();
  }

  boolean isAudited() {
    return audited;
  }

  /** Has a path compared with the manifest before it is written. */
  void suspect(String path) {
    suspects.add(path);
  }

  /** The manifest has changed, so what was decided about the files no longer holds. */
  void reconsider() {
    fallback = Fallback.UNKNOWN;
  }

  /**
   * Returns whether it can go on at once.
   *
   * @param urgent somebody waits for the files
   */
  boolean step(boolean caughtUp, boolean urgent) throws IOException {
    if (audited && !urgent && parts.now() < restoreAt) {
      return false;
    }
    boolean first = !audited;
    if (!auditSome() || first) {
      return true;
    }
    boolean writes = caughtUp && !manifest.isRestored() && mayRestore();
    boolean progress = writes && restorer.pass();
    if (manifest.isRestored()) {
      aside.finish();
      fallback = Fallback.UNKNOWN;
      survey.forget();
    } else if (progress) {
      return true;
    }
    restoreAt = writes ? parts.now() + GATHER_MILLIS : restoreAt;
    return false;
  }

  /** Returns whether no path is left. */
  private boolean auditSome() throws IOException {
    if (parts.watcher().hasEvents()) {
      suspects.addAll(parts.watcher().drain().paths());
    }
    long end = parts.now() + SLICE_MILLIS;
    while (!suspects.isEmpty() && parts.now() < end) {
      var unused = audit.check(suspects.first(), false);
      suspects.pollFirst();
    }
    manifest.commit();
    audited |= suspects.isEmpty();
    return suspects.isEmpty();
  }

  /** Whether the files are those of the manifest now, or count in their place. */
  boolean isFitToServe() throws IOException {
    if (!audited || fallback == Fallback.OWN_FILES) {
      return audited;
    }
    displaceReaders();
    suspects.addAll(parts.watcher().drain().paths());
    return auditSome()
        && (manifest.isRestored()
            || !parts.options().follows(DirectoryRule.RESTORE_BEFORE_SERVING));
  }

  /** Has the databases written again whose readers would block the application. */
  private void displaceReaders() throws IOException {
    if (clearedTerm == manifest.state().getTerm()) {
      return;
    }
    clearedTerm = manifest.state().getTerm();
    for (Manifest.Item item : manifest.databases()) {
      if (item.status() == Manifest.Status.RESTORED && readers.blocksWriters(item.path())) {
        manifest.status(item.id(), Manifest.Status.BEHIND);
      }
    }
  }

  private boolean mayRestore() throws IOException {
    DirectoryState state = manifest.state();
    if (fallback == Fallback.OWN_FILES || fallback == Fallback.OTHER_NODE) {
      return fallback == Fallback.OTHER_NODE;
    } else if (state.getWriter() != parts.options().self() || !manifest.hasDifferences()) {
      fallback = Fallback.UNKNOWN;
      return true;
    }
    if (survey.reports().values().stream()
        .anyMatch(other -> other.getComplete() && other.getCuts() >= state.getCuts())) {
      fallback = Fallback.OTHER_NODE;
    } else if (parts.host().otherServers().isEmpty() && !isEmptied()) {
      log.atWarn().log("continuing with the files as they are: the cluster has no other server");
      fallback = Fallback.OWN_FILES;
    } else {
      fallback = Fallback.NONE;
    }
    return fallback == Fallback.OTHER_NODE;
  }

  private boolean isEmptied() throws IOException {
    boolean hadFiles = false;
    for (List<Manifest.Item> page = manifest.after(FileTree.TOP, 100);
        !page.isEmpty();
        page = manifest.after(page.get(page.size() - 1).path(), 100)) {
      for (Manifest.Item item : page) {
        if (FileBlocks.hasContent(item.entry())
            && parts.tree().is(item.path(), FileStat.Type.FILE)) {
          return false;
        }
        hadFiles |= FileBlocks.hasContent(item.entry());
      }
    }
    return hadFiles;
  }

  /** Whether it waits for another node, or for {@link #keepOwnFiles}. */
  boolean isStranded() {
    return fallback == Fallback.NONE
        || (audited
            && parts.host().otherServers().isEmpty()
            && !manifest.missingFromPeers().isEmpty());
  }

  void keepOwnFiles() {
    fallback = Fallback.OWN_FILES;
  }

  boolean keepsOwnFiles() {
    return fallback == Fallback.OWN_FILES;
  }

  /** Reads some files again; what differs is then repaired. */
  void verify(Verification run) throws IOException {
    long end = parts.now() + SLICE_MILLIS;
    while (parts.now() < end) {
      Optional<String> path = run.next(manifest);
      if (path.isEmpty()) {
        run.finish();
        break;
      } else if (audit.check(path.get(), true)) {
        run.differs(path.get());
      }
    }
    manifest.commit();
  }
}
