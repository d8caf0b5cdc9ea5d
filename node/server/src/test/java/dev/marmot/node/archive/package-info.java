/** Tests of this package. */
@NullMarked
package dev.marmot.node.archive;

import org.jspecify.annotations.NullMarked;
