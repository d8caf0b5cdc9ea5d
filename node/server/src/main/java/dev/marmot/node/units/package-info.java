/** Times and sizes: as operators write them, and pauses between attempts. No threads. */
@NullMarked
package dev.marmot.node.units;

import org.jspecify.annotations.NullMarked;
