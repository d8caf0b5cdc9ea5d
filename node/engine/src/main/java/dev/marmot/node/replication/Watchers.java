package dev.marmot.node.replication;

import dev.marmot.node.replication.apply.MirrorGate;
import dev.marmot.proto.v1.Fence;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Who is told what, on the applier's thread.
 *
 * @param fence of each fence and its position
 * @param olderCopy that the file was set back
 * @param hold of schema changes before they are made
 * @param timings of every step, on any thread
 * @param term that a term has begun, or a rollback has begun or ended
 * @param mirror of each position before the file goes there
 */
record Watchers(
    BiConsumer<Fence, Long> fence,
    Consumer<RuntimeException> olderCopy,
    SchemaHold hold,
    Timings timings,
    Runnable term,
    MirrorGate mirror) {}
