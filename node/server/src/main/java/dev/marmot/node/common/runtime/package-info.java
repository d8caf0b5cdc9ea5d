/**
 * Long-running work of a node, independent of how it was requested.
 *
 * <p>Main types: {@link dev.marmot.node.common.runtime.SingleJob} runs one job at a time on its own
 * thread; {@link dev.marmot.node.common.runtime.LongWork} reports progress and cancels.
 */
@NullMarked
package dev.marmot.node.common.runtime;

import org.jspecify.annotations.NullMarked;
