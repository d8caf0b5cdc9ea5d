/**
 * The change feed of a node ({@link dev.marmot.node.backup.feed.Feed}): one thread keeps the
 * mirror, one asks whose turn it is, and each sink has one of its own.
 */
@NullMarked
package dev.marmot.node.backup.feed;

import org.jspecify.annotations.NullMarked;
