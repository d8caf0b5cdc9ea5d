/**
 * Where the feed is delivered: files, NATS, webhooks, and whatever implements {@link
 * dev.marmot.node.feed.sink.ChangeSink}. Each sink has a thread of its own.
 */
@NullMarked
package dev.marmot.node.feed.sink;

import org.jspecify.annotations.NullMarked;
