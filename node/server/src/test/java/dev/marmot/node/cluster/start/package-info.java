/** Tests of {@code dev.marmot.node.cluster.start}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.node.cluster.start;
