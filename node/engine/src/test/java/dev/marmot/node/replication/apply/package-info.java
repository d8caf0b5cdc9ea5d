/** Tests of {@code dev.marmot.node.replication.apply}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.node.replication.apply;
