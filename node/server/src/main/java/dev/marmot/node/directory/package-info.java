/**
 * A replicated directory, as the node sees it. Main type: {@link
 * dev.marmot.node.directory.ReplicatedDirectory}, which owns the thread {@code n1-directory}.
 */
@NullMarked
package dev.marmot.node.directory;

import org.jspecify.annotations.NullMarked;
