/** Tests of this package. */
@NullMarked
package dev.marmot.node.backup.feed;

import org.jspecify.annotations.NullMarked;
