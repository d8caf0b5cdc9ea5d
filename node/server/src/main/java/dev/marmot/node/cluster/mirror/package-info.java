/**
 * The thread on which the mirror of a node follows the order log
 * (docs/internals/merging.md#the-mirror).
 */
@NullMarked
package dev.marmot.node.cluster.mirror;

import org.jspecify.annotations.NullMarked;
