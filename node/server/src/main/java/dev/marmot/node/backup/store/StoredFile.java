package dev.marmot.node.backup.store;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A file in a store, with what its name says: {@code HISTORY/KIND/POSITION_NUMBER_MILLIS.SUFFIX}.
 * Immutable.
 *
 * @param history the life of a cluster to which the position belongs
 * @param position of a snapshot; of changes, the one after which they begin
 * @param number of a snapshot, how many parts it has, or 0 if it has chunks; of a part, which it
 *     is; of changes, their last position
 * @param time when it was made
 * @param dated whether it lies in a folder {@code DAY/HOUR} below its kind
 */
public record StoredFile(
    String history,
    Sort sort,
    long position,
    long number,
    Instant time,
    String suffix,
    boolean dated) {
  private static final DateTimeFormatter FOLDER =
      DateTimeFormatter.ofPattern("uuuuMMdd/HH/", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final Pattern NAME =
      Pattern.compile(
          "([\\w-]+)/(snapshots|parts|changes)/(?:\\d{8}/\\d\\d/)?([\\d-]\\d{11})_(\\d{12})_([1-9]\\d{0,14})([.a-z]+)");

  StoredFile(String history, Sort sort, long position, long number, Instant time, String suffix) {
    this(history, sort, position, number, time, suffix, false);
  }

  /** What it holds. */
  public enum Sort {
    /** What is known of a snapshot. It is written last: with it the snapshot is there. */
    SNAPSHOTS,
    PARTS,
    CHANGES
  }

  /** Empty for a file that is somebody else's. */
  static Optional<StoredFile> parse(String name) {
    return Optional.of(NAME.matcher(name))
        .filter(Matcher::matches)
        .map(
            found ->
                new StoredFile(
                    found.group(1),
                    Sort.valueOf(found.group(2).toUpperCase(Locale.ROOT)),
                    Long.parseLong(found.group(3)),
                    Long.parseLong(found.group(4)),
                    Instant.ofEpochMilli(Long.parseLong(found.group(5))),
                    found.group(6),
                    name.split("/", -1).length > 3))
        .filter(file -> file.name().equals(name));
  }

  /** Below the store's URL. */
  public String name() {
    return String.format(
        Locale.ROOT,
        "%s/%s/%s%012d_%012d_%d%s",
        history,
        sort.name().toLowerCase(Locale.ROOT),
        dated ? FOLDER.format(time) : "",
        position,
        number,
        time.toEpochMilli(),
        suffix);
  }

  boolean is(Sort wanted) {
    return sort == wanted && !suffix.endsWith(ObjectStore.UNFINISHED);
  }

  /** Of a description: whether its snapshot has chunks in place of parts. */
  boolean isChunked() {
    return number == 0;
  }

  /** The folder in which the dated files of its kind lie on some day. */
  String dayFolder(Instant day) {
    return new StoredFile(history, sort, position, number, day, suffix, true)
        .name()
        .replaceFirst("(/[^/]+){2}$", "");
  }

  boolean isPartOf(StoredFile snapshot) {
    return is(Sort.PARTS)
        && history.equals(snapshot.history)
        && position == snapshot.position
        && time.equals(snapshot.time);
  }
}
