/** Tests of {@code dev.marmot.node.start}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.node.start;
