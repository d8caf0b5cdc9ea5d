/** Tests. */
@NullMarked
package dev.marmot.node.common.trust;

import org.jspecify.annotations.NullMarked;
