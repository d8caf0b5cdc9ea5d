/**
 * What a node needs from the data that it replicates, be that the rows of a database or a
 * directory. Interfaces only.
 */
@NullMarked
package dev.marmot.node.common.replica;

import org.jspecify.annotations.NullMarked;
