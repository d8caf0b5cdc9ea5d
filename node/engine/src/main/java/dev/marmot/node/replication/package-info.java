/**
 * The replication protocol, by a row's path: {@code origin} (change sets, chunks, records), {@code
 * order} (what the order log says), {@code apply} (entries into the state machine), {@code
 * retention} (what the logs still need).
 *
 * <p>Beside it lie {@code lease} (elections) and {@code mirror}, which keeps the mirror in step.
 *
 * <p>Main type: {@link dev.marmot.node.replication.Replicator}, which joins them and owns their two
 * threads. Written against {@link dev.marmot.raft.OrderedLogs} and {@link
 * dev.marmot.sqlite.StateMachine} only, so that the simulation runs the same code. The rules are
 * those of docs/internals/protocol.md.
 */
@NullMarked
package dev.marmot.node.replication;

import org.jspecify.annotations.NullMarked;
