/**
 * The {@link dev.marmot.node.simulation.cluster.Simulator}: real SQLite stores with default options
 * on the simulated Raft. One seed decides everything, and one thread runs it.
 */
@NullMarked
package dev.marmot.node.simulation.cluster;

import org.jspecify.annotations.NullMarked;
