/** Tests of this package. */
@NullMarked
package dev.marmot.node.feed;

import org.jspecify.annotations.NullMarked;
