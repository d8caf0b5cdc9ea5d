/**
 * Nodes as processes of their own on this machine, for {@code marmot demo} and {@code marmot
 * bench}. They are known only from outside: their command line, their control pane and their SQLite
 * files. {@code LocalCluster} starts, kills and ends them.
 */
@NullMarked
package dev.marmot.node.control.local;

import org.jspecify.annotations.NullMarked;
