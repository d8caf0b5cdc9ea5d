/** Tests. */
@NullMarked
package dev.marmot.node.history;

import org.jspecify.annotations.NullMarked;
