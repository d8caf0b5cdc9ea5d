/** Calls of the C library, for what Java has no method. */
@NullMarked
package dev.marmot.libc;

import org.jspecify.annotations.NullMarked;
