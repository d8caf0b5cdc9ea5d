/**
 * {@code marmot reset}: the way on for a node whose file changed under it.
 *
 * <p>Main type: {@link dev.marmot.node.cluster.reset.Reset}, which notes what the operator decided
 * and ends the node. Its next start takes the rows of the cluster.
 */
@NullMarked
package dev.marmot.node.cluster.reset;

import org.jspecify.annotations.NullMarked;
