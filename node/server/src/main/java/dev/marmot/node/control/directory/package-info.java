/**
 * A replicated directory, as the node sees it. Main type: {@link
 * dev.marmot.node.control.directory.ReplicatedDirectory}, which owns the thread {@code
 * n1-directory}.
 */
@NullMarked
package dev.marmot.node.control.directory;

import org.jspecify.annotations.NullMarked;
