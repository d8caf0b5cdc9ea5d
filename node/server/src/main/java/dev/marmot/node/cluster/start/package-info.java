/**
 * How a node starts: it takes the file, the port and the directory for itself, finds out who it is,
 * joins a cluster or compares its file with those of the other founders, and only then replicates.
 *
 * <p>Main type: {@link dev.marmot.node.cluster.start.Startup}. {@link
 * dev.marmot.node.cluster.start.Comparison}, a pure function, decides whether the files of a new
 * cluster agree. A start that fails leaves no trace. Confined to the thread that opens the node;
 * {@link dev.marmot.node.control.api.Starting} answers the control pane meanwhile.
 */
@NullMarked
package dev.marmot.node.cluster.start;

import org.jspecify.annotations.NullMarked;
