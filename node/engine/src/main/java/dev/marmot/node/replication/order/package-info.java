/**
 * What the order log says: identities of change sets, which records are accepted, and where their
 * chunks lie.
 *
 * <p>Main types: {@link dev.marmot.node.replication.order.OrderState}, a pure judge, and {@link
 * dev.marmot.node.replication.order.ChunkIndex}, which is shared between the threads of the node
 * and thread-safe.
 */
@NullMarked
package dev.marmot.node.replication.order;

import org.jspecify.annotations.NullMarked;
