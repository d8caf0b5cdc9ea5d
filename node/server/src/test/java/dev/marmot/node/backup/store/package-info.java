/** Tests of this package. */
@NullMarked
package dev.marmot.node.backup.store;

import org.jspecify.annotations.NullMarked;
