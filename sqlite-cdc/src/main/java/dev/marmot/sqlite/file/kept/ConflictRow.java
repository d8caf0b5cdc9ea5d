package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.ConflictHead;

/**
 * A row of the conflict table, undecoded. Immutable; the array must not be changed.
 *
 * @param image the encoded images
 */
public record ConflictRow(ConflictHead head, long timeMillis, byte[] image) {}
