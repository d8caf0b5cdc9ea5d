package dev.marmot.sqlite.capture.watch;

import java.util.Optional;

/**
 * What a path leads to, as the file system tells without opening it. Immutable.
 *
 * @param file device and number of the file; empty where the file system knows no such thing
 * @param bytes its size; -1 when there is no file
 * @param changed when it was written last, in milliseconds or finer
 * @param log device and number of the write-ahead log; empty when there is none
 */
record Sight(Optional<Object> file, long bytes, long changed, Optional<Object> log) {
  /** What happened since another look; empty when nothing did that SQLite would not do itself. */
  Optional<String> doubt(Sight before) {
    if (bytes < 0) {
      return Optional.of("was deleted");
    } else if (!file.equals(before.file)) {
      return Optional.of("was replaced by another file");
    } else if (bytes == 0) {
      return Optional.of("was emptied");
    } else if (before.log.isPresent() && !log.equals(before.log)) {
      return Optional.of("lost its write-ahead log (FILE-wal), which was deleted or replaced");
    }
    return Optional.empty();
  }

  /** Whether somebody wrote to the file itself, as SQLite does at a checkpoint. */
  boolean written(Sight before) {
    return bytes != before.bytes || changed != before.changed;
  }
}
