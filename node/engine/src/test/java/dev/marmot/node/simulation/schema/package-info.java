/**
 * Applications that migrate at random, on real SQLite files, through the production protocol: one
 * thread, one seed. {@link dev.marmot.node.simulation.schema.MigrationsTest} says what must hold.
 */
@NullMarked
package dev.marmot.node.simulation.schema;

import org.jspecify.annotations.NullMarked;
