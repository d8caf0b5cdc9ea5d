/** Tests of {@code dev.marmot.raft.ratis.rpc}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.raft.ratis.rpc;
