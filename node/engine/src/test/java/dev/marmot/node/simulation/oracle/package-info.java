/**
 * The applications of the simulator and of the torture test, and the {@link
 * dev.marmot.node.simulation.oracle.Oracle} that replays their commits on a plain SQLite file. It
 * uses no test library and none of the replication code, so that it also runs beside real nodes.
 * Everything is confined to one thread.
 */
@NullMarked
package dev.marmot.node.simulation.oracle;

import org.jspecify.annotations.NullMarked;
