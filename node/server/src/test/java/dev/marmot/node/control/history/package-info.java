/** Tests. */
@NullMarked
package dev.marmot.node.control.history;

import org.jspecify.annotations.NullMarked;
