package dev.marmot.sqlite;

/**
 * The SQLite file is not the one any more that this node replicated a moment ago: it was replaced,
 * deleted, emptied, overwritten, or set back to an older copy while it was open. Nothing was
 * applied or captured since; going on would take what is there now for what the cluster has. It
 * stays so until the node is started again.
 */
public final class FileInDoubtException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String what;

  /**
   * @param what happened, as in {@code app.db was deleted}
   */
  public FileInDoubtException(String what) {
    this(
        what,
        ("cannot continue: %s while Marmot ran, so nothing is replicated; see `marmot reset`, or"
                + " put the right file back and start this node again")
            .formatted(what));
  }

  /** For a cause that has another remedy. */
  public FileInDoubtException(String what, String message) {
    super(message);
    this.what = what;
  }

  /** What happened, without what to do. */
  public String what() {
    return what;
  }
}
