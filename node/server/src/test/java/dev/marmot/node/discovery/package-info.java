/** Tests of this package. */
@NullMarked
package dev.marmot.node.discovery;

import org.jspecify.annotations.NullMarked;
