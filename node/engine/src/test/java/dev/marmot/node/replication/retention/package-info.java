/** Tests of {@code dev.marmot.node.replication.retention}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.node.replication.retention;
