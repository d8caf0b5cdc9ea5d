/** Tests of {@code dev.marmot.node.replication.origin}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.node.replication.origin;
