/**
 * From the pieces of the feed to events in JSON ({@link dev.marmot.node.feed.event.EventWriter}),
 * on the thread of whoever reads them.
 */
@NullMarked
package dev.marmot.node.feed.event;

import org.jspecify.annotations.NullMarked;
