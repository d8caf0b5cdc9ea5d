package dev.marmot.directory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the writes to a database file by the journal of their transaction. Guarded like its
 * {@link PageTracker}.
 */
final class JournalTracker implements Closeable {
  private final HeldSidecar sidecar;
  private final BlockSet changed;
  private final Set<DirectoryRule> leftOut;

  /** What the present transaction may have written. */
  private final BlockSet touched = new BlockSet();

  private @Nullable RollbackJournal journal;
  private int nonce;

  /** The batches that can still have events from before the nonce was read. */
  private int doubtfulBatches;

  /** Whether the database was written since the nonce was read. */
  private boolean wrote;

  /** Whether the journal was written since it was read. */
  private boolean grown;

  /** Whether the database was written after that. */
  private boolean unexplained;

  JournalTracker(Path path, BlockSet changed, Set<DirectoryRule> leftOut) {
    this.sidecar = new HeldSidecar(path);
    this.changed = changed;
    this.leftOut = leftOut;
  }

  boolean hasTransaction() {
    return nonce != 0;
  }

  /** The nonce may be that of a later transaction than the one that has written. */
  void created() {
    if (wrote && doubtfulBatches > 0) {
      changed.addFrom(0);
    }
  }

  void written() throws IOException {
    created();
    FileChannel file = sidecar.open();
    int found = file == null ? 0 : RollbackJournal.nonceOf(file);
    if (found != nonce) {
      endTransaction();
      nonce = found;
      doubtfulBatches = Inotify.BATCHES;
      wrote = false;
    }
    grown = true;
    if (found == 0) {
      sidecar.close(); // journal_mode=PERSIST never deletes it
    }
  }

  void databaseWritten() {
    wrote = true;
    unexplained |= grown;
  }

  void deleted() throws IOException {
    endTransaction();
    close();
  }

  /** Returns whether it needs the end of the next batch too. */
  boolean batchEnded() throws IOException {
    explain();
    doubtfulBatches = Math.max(0, doubtfulBatches - 1);
    return doubtfulBatches > 0;
  }

  /** Adds what an open transaction has written. */
  void flush() {
    changed.addAll(touched);
  }

  private void endTransaction() throws IOException {
    explain();
    flush();
    touched.clear();
    journal = null;
    nonce = 0;
  }

  private void explain() throws IOException {
    FileChannel file = sidecar.file();
    if (!unexplained || file == null) {
      return;
    }
    unexplained = false;
    RollbackJournal read =
        journal != null
            ? journal
            : RollbackJournal.read(file).filter(found -> found.nonce() == nonce).orElse(null);
    journal = read;
    if (read != null) {
      touched.addFrom(read.pages());
      read.readMore(
          true,
          (page, offset, content) -> {
            touched.add(page - 1);
            addFreePages(content, read.pages());
            if (page == 1) {
              addNewPages(content);
            }
          });
    }
    grown = read == null || !read.isUnchanged();
    if (grown) {
      changed.addFrom(0);
    }
  }

  /**
   * SQLite journals the first page before it takes any page. It does not journal those after the
   * size in that header, which a padded file has already. An encrypted journal shows no free pages.
   */
  private void addNewPages(ByteBuffer first) {
    if (DatabaseFiles.mayBeEncrypted(first)) {
      touched.addFrom(leftOut.contains(DirectoryRule.ENCRYPTED_JOURNALS) ? Long.MAX_VALUE : 0);
    } else if (!leftOut.contains(DirectoryRule.PAGES_AFTER_THE_CONTENT)) {
      touched.addFrom(DatabaseFiles.contentPages(first));
    }
  }

  /**
   * SQLite overwrites a free page without journaling it, but it journals the trunk page that lists
   * it. Any page that could be a trunk counts as one.
   */
  private void addFreePages(ByteBuffer page, long pages) {
    IntBuffer numbers = page.asIntBuffer();
    int leaves = numbers.get(1);
    if (Integer.toUnsignedLong(numbers.get(0)) <= pages
        && leaves > 0
        && leaves <= numbers.limit() - 2
        && !leftOut.contains(DirectoryRule.REUSED_FREE_PAGES)) {
      IntStream.range(2, 2 + leaves)
          .map(numbers::get)
          .takeWhile(leaf -> leaf > 1 && leaf <= pages)
          .forEach(leaf -> touched.add(leaf - 1));
    }
  }

  @Override
  public void close() throws IOException {
    sidecar.close();
  }
}
