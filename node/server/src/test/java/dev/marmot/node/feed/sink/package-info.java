/** Tests of this package. */
@NullMarked
package dev.marmot.node.feed.sink;

import org.jspecify.annotations.NullMarked;
