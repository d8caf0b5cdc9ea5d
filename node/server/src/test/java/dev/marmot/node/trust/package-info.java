/** Tests. */
@NullMarked
package dev.marmot.node.trust;

import org.jspecify.annotations.NullMarked;
