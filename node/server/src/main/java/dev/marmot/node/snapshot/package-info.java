/**
 * Snapshots between nodes: made by a donor, fetched in blocks, installed where they are needed; and
 * {@code marmot snapshot save}.
 *
 * <p>Main types: {@link dev.marmot.node.snapshot.SnapshotDonor} and {@link
 * dev.marmot.node.snapshot.SnapshotFetch}. The applier's thread installs; a thread of its own
 * fetches.
 */
@NullMarked
package dev.marmot.node.snapshot;

import org.jspecify.annotations.NullMarked;
