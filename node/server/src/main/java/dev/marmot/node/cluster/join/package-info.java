/**
 * Join tokens, node ids and certificate renewal (docs/internals/decisions.md#join-tokens). The main
 * type is {@link dev.marmot.node.cluster.join.Registrar}, with the thread {@code n1-registrar}.
 * Applicants are served on the threads of the Raft port.
 */
@NullMarked
package dev.marmot.node.cluster.join;

import org.jspecify.annotations.NullMarked;
