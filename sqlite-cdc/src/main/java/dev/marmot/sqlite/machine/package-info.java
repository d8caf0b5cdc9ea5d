/**
 * The SQLite file as the state machine of the order log. {@link
 * dev.marmot.sqlite.machine.SqliteStateMachine} is the entry point. The other classes place the
 * rows of a change set, ask the mirror for its decision, and have the file follow it.
 */
@NullMarked
package dev.marmot.sqlite.machine;

import org.jspecify.annotations.NullMarked;
