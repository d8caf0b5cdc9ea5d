/**
 * The last hour of a cluster as one node saw it, for the charts of the web UI. {@link
 * dev.marmot.node.control.history.HistoryRecorder} samples on the thread {@code n1-history}.
 *
 * <p>Samples stay in memory, so an idle node writes nothing for them. Every node samples all
 * members, so the history of a restarted node is still on the others.
 */
@NullMarked
package dev.marmot.node.control.history;

import org.jspecify.annotations.NullMarked;
