/** Tests. */
@NullMarked
package dev.marmot.sqlite.machine.store;

import org.jspecify.annotations.NullMarked;
