package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog.Effect;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.kept.KeptAway;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Follows rows from key to key through the unsent part of the change log. The update trigger logs
 * the new key just before the old one, which has a mark of its own. Guarded by the lock of {@link
 * BeforeImages}.
 */
final class KeyMoves {

  private final PendingVersions versions;
  private final long after;
  private final long upTo;
  private long read;

  /** By key hash. A key that is missing has what it had at the beginning. */
  private final Map<Long, Place> places;

  /** By the hash of the key that it has left, the present key of a row; empty if it is deleted. */
  private final Map<Long, List<SqliteValue>> newKeys;

  /** The key of the last change log row, if that may be the new key of an update. */
  private @Nullable KeyHistory updated;

  /**
   * What is under a key.
   *
   * @param source hash of the key that the row had at the beginning; null if it is new. It outlasts
   *     a delete, since a possible delete counts as one if the row changes its key later
   */
  private record Place(boolean taken, @Nullable Long source) {}

  /**
   * @param after newest change log row of the change sets so far
   * @param upTo the log is not read beyond this row
   */
  KeyMoves(PendingVersions versions, long after, long upTo, Scratch scratch) {
    this.upTo = upTo;
    this.places = scratch.map();
    this.newKeys = scratch.map();
    this.versions = versions;
    this.after = after;
    this.read = after;
  }

  boolean beginsAfter(long seq) {
    return after == seq;
  }

  /**
   * Present if the row that had this key has left it: its key now, which may be the same again, or
   * no values if it is deleted.
   */
  Optional<List<SqliteValue>> newKey(long keyHash) {
    return Optional.ofNullable(newKeys.get(keyHash));
  }

  /** The hash of the key that the row under this one had at the beginning; empty if it is new. */
  Optional<Long> source(long keyHash) {
    return Optional.ofNullable(places.get(keyHash)).filter(Place::taken).map(Place::source);
  }

  /** Whether the key has a row again, after its former one has left it. */
  boolean isReused(long keyHash) {
    Place place = places.get(keyHash);
    return place != null && place.taken() && newKeys.containsKey(keyHash);
  }

  /** Reads as far as the histories have. */
  KeyMoves read(LogView view, PendingVersions.EarlierRow earlier) throws SQLException {
    if (read < Math.min(versions.scanned(), upTo)) {
      try (KeptAway kept = new KeptAway(view.connection())) {
        view.log().tailWithCauses(read, new Reading(view, kept, earlier));
      }
    }
    return this;
  }

  private final class Reading implements ChangeLog.CauseVisitor {
    private final LogView view;
    private final KeptAway kept;
    private final PendingVersions.EarlierRow earlier;

    Reading(LogView view, KeptAway kept, PendingVersions.EarlierRow earlier) {
      this.view = view;
      this.kept = kept;
      this.earlier = earlier;
    }

    @Override
    public boolean visit(long seq, long number, ChangeLog.Cause cause, Query.Row row)
        throws SQLException {
      KeyHistory previous = updated;
      updated = null;
      read = seq;
      TrackedTable table = versions.table(view, number);
      List<SqliteValue> key =
          table == null ? List.of() : view.log().key(row, RowReader.keyArity(table.schema()));
      KeyHistory history =
          table == null || key.contains(SqliteValue.Null.NULL)
              ? null
              : versions.get(table, table.keyHash(key));
      if (history != null && history.isUnsent(seq, after)) {
        note(history, cause, view.log().effect(row, cause), previous);
      }
      return seq < Math.min(versions.scanned(), upTo);
    }

    private void note(
        KeyHistory key, ChangeLog.Cause cause, Effect effect, @Nullable KeyHistory previous)
        throws SQLException {
      if (effect == Effect.MOVED && previous != null) {
        // UPDATE OR REPLACE deletes the row under the new key without a trigger.
        leave(previous, List.of(), new Place(true, place(key).source()));
        leave(key, previous.key().key(), new Place(false, null));
      } else if (effect == Effect.DELETED || effect == Effect.MOVED) {
        leave(key, List.of(), new Place(false, place(key).source()));
      } else if (cause.inserted() || effect != Effect.WRITTEN) {
        Place place = place(key); // A REPLACE counts as an update.
        places.put(key.keyHash(), place.taken() ? place : new Place(true, null));
      } else {
        updated = key;
      }
    }

    private void leave(KeyHistory key, List<SqliteValue> newKey, Place left) throws SQLException {
      Long source = place(key).source();
      if (source != null) {
        newKeys.put(source, newKey);
      }
      places.put(key.keyHash(), left);
    }

    private Place place(KeyHistory key) throws SQLException {
      Place place = places.get(key.keyHash());
      if (place == null) {
        RowImage first = first(key);
        boolean taken = first == null || !first.tombstone();
        place = new Place(taken, taken ? key.keyHash() : null);
        places.put(key.keyHash(), place);
      }
      return place;
    }

    /** What the file had under a key at the beginning; null if that is not known. */
    private @Nullable RowImage first(KeyHistory key) throws SQLException {
      RowImage sent = key.sentUpTo(after);
      if (sent != null) {
        return sent;
      }
      TableSchema table = key.table().schema();
      byte[] canonical = new CanonicalKey(table, view.schema().encoding()).encode(key.key().key());
      List<RowImage> shadowed =
          kept.shadowed(new RowKey(table.name(), canonical), key.keyHash(), false);
      if (shadowed.isEmpty()) {
        return earlier.at(key, after);
      }
      return shadowed.size() == 2 ? key.advance(shadowed.get(1), versions.applied(), after) : null;
    }
  }
}
