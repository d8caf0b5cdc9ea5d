/**
 * A member that votes and has no database (docs/operations/members.md).
 *
 * <p>With two servers and a witness, a commit may be on one server and the witness only. A server
 * compacts its logs by its own file, and a witness cannot make a snapshot. So the witness keeps
 * what any voting server still needs, and leads a log for as long as it alone has the newest
 * entries.
 *
 * <p>At its size limit it gives up the absent server. Refusing entries instead would stop the one
 * server that is left.
 */
@NullMarked
package dev.marmot.node.cluster.witness;

import org.jspecify.annotations.NullMarked;
