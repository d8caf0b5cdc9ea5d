package dev.marmot.sqlite;

import dev.marmot.proto.v1.DeferredKeys;
import dev.marmot.proto.v1.KeyState;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.proto.v1.TableChecksum;
import java.util.List;

/**
 * What one capture read in one read transaction: a consistent piece of history. Immutable.
 *
 * @param rows one image per changed row, in the order of the newest change of each
 * @param maxSeq newest change log row that {@code rows} covers
 * @param newest newest row that the change log had in that transaction
 * @param base order log index at which the file stood in that transaction
 * @param complete false when a limit cut the change log tail: more rows wait behind {@code maxSeq}
 * @param schema what the application changed in the schema and is not ordered yet, oldest first;
 *     the rows are of the schema that these changes make
 * @param atMillis when that was, since 1970; 0 when nobody wants to know
 * @param unfinished rows that this file has changed or deleted are still to be sent
 * @param checksums of the tables that schema changes rewrote, with these rows applied
 * @param keys what a single writer's file has besides its rows
 * @param deferred the ordered writes that the file had not taken
 */
public record CapturedChanges(
    List<RowImage> rows,
    long maxSeq,
    LogRow newest,
    long base,
    long schemaVersion,
    long file,
    boolean complete,
    List<SchemaPart> schema,
    long atMillis,
    boolean unfinished,
    List<TableChecksum> checksums,
    KeyState keys,
    DeferredKeys deferred) {
  public CapturedChanges {
    rows = List.copyOf(rows);
    schema = List.copyOf(schema);
    checksums = List.copyOf(checksums);
  }

  /** Whether it has rows or schema changes; the state of a search index is neither. */
  public boolean hasCommits() {
    return !rows.isEmpty() || schema.stream().anyMatch(part -> part.getSearchIndexes().isEmpty());
  }

  /** The same with other schema changes. */
  public CapturedChanges with(List<SchemaPart> other) {
    return with(rows, other);
  }

  /** The same with other rows. */
  public CapturedChanges withRows(List<RowImage> other) {
    return with(other, schema);
  }

  private CapturedChanges with(List<RowImage> images, List<SchemaPart> parts) {
    return new CapturedChanges(
        images,
        maxSeq,
        newest,
        base,
        schemaVersion,
        file,
        complete,
        parts,
        atMillis,
        unfinished,
        checksums,
        keys,
        deferred);
  }

  /** Rows of a schema that nobody changed. */
  public CapturedChanges(
      List<RowImage> rows,
      long maxSeq,
      LogRow newest,
      long base,
      long schemaVersion,
      long file,
      boolean complete) {
    this(
        rows,
        maxSeq,
        newest,
        base,
        schemaVersion,
        file,
        complete,
        List.of(),
        0,
        false,
        List.of(),
        KeyState.getDefaultInstance(),
        DeferredKeys.getDefaultInstance());
  }
}
