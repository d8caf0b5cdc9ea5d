/**
 * Marmot inside an application on the JVM. Start with {@link dev.marmot.node.embed.Marmot}.
 *
 * <p>These types are supported and stay compatible between releases:
 *
 * <ul>
 *   <li>{@link dev.marmot.node.embed.Marmot}, and the messages of {@code dev.marmot.proto.v1} that
 *       its methods take and return;
 *   <li>{@link dev.marmot.node.control.ControlException}, {@link
 *       dev.marmot.node.config.InvalidConfigException} and {@link
 *       dev.marmot.node.config.ConfigFault};
 *   <li>for the change feed, {@link dev.marmot.node.feed.event.ChangeEvent}, {@link
 *       dev.marmot.node.feed.sink.ChangeSink}, {@link dev.marmot.node.feed.sink.SinkSpec} and
 *       {@link dev.marmot.node.feed.sink.SinkContext}.
 * </ul>
 *
 * <p>Every other type under {@code dev.marmot} is internal, even if it is public.
 */
@NullMarked
package dev.marmot.node.embed;

import org.jspecify.annotations.NullMarked;
