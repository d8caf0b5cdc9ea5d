/**
 * Row images to bytes and back: protobuf rows in zstd frames, cut into pieces that fit a log entry.
 *
 * <p>{@link dev.marmot.sqlite.file.codec.ChangeSetCodec} and {@link
 * dev.marmot.sqlite.file.codec.Slicer} are pure functions; everything here may be called from any
 * thread.
 */
@NullMarked
package dev.marmot.sqlite.file.codec;

import org.jspecify.annotations.NullMarked;
