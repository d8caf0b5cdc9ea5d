/**
 * Snapshots between nodes: made by a donor, fetched in blocks, installed where they are needed.
 *
 * <p>Main types: {@link dev.marmot.node.cluster.snapshot.SnapshotDonor} and {@link
 * dev.marmot.node.cluster.snapshot.SnapshotFetch}. The applier's thread installs; a thread of its
 * own fetches.
 */
@NullMarked
package dev.marmot.node.cluster.snapshot;

import org.jspecify.annotations.NullMarked;
