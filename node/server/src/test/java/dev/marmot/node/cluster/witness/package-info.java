/** Tests of the witness. */
@org.jspecify.annotations.NullMarked
package dev.marmot.node.cluster.witness;
