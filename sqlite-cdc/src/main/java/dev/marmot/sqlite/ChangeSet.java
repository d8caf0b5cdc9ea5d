package dev.marmot.sqlite;

import dev.marmot.proto.v1.DeferredKeys;
import dev.marmot.proto.v1.KeyState;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.proto.v1.TableChecksum;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;

/**
 * An accepted change set with its rows. Immutable.
 *
 * @param maxSeq newest change log row of the origin's file that it covers
 * @param newest newest row that the log had then
 * @param file identity of the origin's file
 * @param base order log index at which the origin stood when it captured
 * @param schema what its application changed in the schema before it wrote the rows
 * @param capturedMillis when its origin found the rows, since 1970 by its clock; 0 when unknown
 * @param unfinished its origin has changed or deleted further rows and has not sent them yet
 * @param checksums of the tables that schema changes rewrote, with these rows applied
 * @param keys what a single writer's file has besides its rows
 * @param deferred the ordered writes that its origin had not taken
 * @param watermark all writes that its origin sends after it have seen this position
 */
public record ChangeSet(
    ChangeSetId id,
    long maxSeq,
    LogRow newest,
    long file,
    long base,
    List<RowImage> rows,
    List<SchemaPart> schema,
    long capturedMillis,
    boolean unfinished,
    List<TableChecksum> checksums,
    KeyState keys,
    DeferredKeys deferred,
    OptionalLong watermark) {
  public ChangeSet {
    rows = Collections.unmodifiableList(rows); // those of a large transaction are on disk
    schema = List.copyOf(schema);
    checksums = List.copyOf(checksums);
  }

  /** One that changes no schema. */
  public ChangeSet(
      ChangeSetId id, long maxSeq, LogRow newest, long file, long base, List<RowImage> rows) {
    this(
        id,
        maxSeq,
        newest,
        file,
        base,
        rows,
        List.of(),
        0,
        false,
        List.of(),
        KeyState.getDefaultInstance(),
        DeferredKeys.getDefaultInstance(),
        OptionalLong.empty());
  }

  /** What is the newest of its origin once it is applied. */
  public LastApplied applied() {
    return new LastApplied(id.epoch(), id.number(), maxSeq, newest, file);
  }

  /** The same without what the rows hold. */
  public ChangeSet keysOnly() {
    return with(
        rows.stream()
            .map(
                row ->
                    row.keyOnly()
                        .numbered(row.movable(), row.ownership())
                        .edited(row.edit().withoutValues(), false))
            .toList());
  }

  /** The same with other rows. */
  public ChangeSet with(List<RowImage> other) {

    return new ChangeSet(
        id,
        maxSeq,
        newest,
        file,
        base,
        other,
        schema,
        capturedMillis,
        unfinished,
        checksums,
        keys,
        deferred,
        watermark);
  }

  /** Whether both are parts of one capture, which names each key once. */
  public boolean isCapturedWith(ChangeSet other) {
    return base == other.base
        && newest.equals(other.newest)
        && capturedMillis == other.capturedMillis;
  }

  /** Stands for all parts from the first one up to this one, without their rows. */
  public ChangeSet since(ChangeSet first) {
    return new ChangeSet(
        id,
        maxSeq,
        newest,
        file,
        base,
        List.of(),
        first.schema,
        capturedMillis,
        unfinished,
        checksums,
        keys,
        deferred,
        watermark);
  }

  /** Whether any row says what was done to it. */
  public boolean hasEdits() {
    for (int i = 0; i < rows.size(); i++) {
      if (rows.get(i).edit().kind() != Edit.Kind.NONE) {
        return true;
      }
    }
    return false;
  }

  /** The position up to which its origin's file had taken the writes of one of these rows. */
  public long shown(RowImage row) {
    return row.over()
        ? shownOrOthers(row.keyHash())
        : deferred.getSinceOrDefault(row.keyHash(), base + 1) - 1;
  }

  /** The same for any key, which may be one of those that the record has no room for. */
  public long shownOrOthers(long keyHash) {
    return deferred.getSinceOrDefault(
            keyHash, deferred.hasOthersSince() ? deferred.getOthersSince() : base + 1)
        - 1;
  }

  /** The position up to which the origin had the ordered rows when it changed its schema. */
  public long seenBySchema() {
    long seen = base;
    for (SchemaPart part : schema) {
      seen = Math.min(seen, part.getSeen());
    }
    return seen;
  }

  /** The position up to which that file had taken all writes. */
  public long shownOfAll() {
    long since = deferred.hasOthersSince() ? deferred.getOthersSince() : base + 1;
    for (long position : deferred.getSinceMap().values()) {
      since = Math.min(since, position);
    }
    return since - 1;
  }

  public int origin() {
    return id.origin();
  }
}
