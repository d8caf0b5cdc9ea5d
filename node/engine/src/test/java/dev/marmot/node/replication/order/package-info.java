/** Tests of {@code dev.marmot.node.replication.order}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.node.replication.order;
