/** Tests of the package of the same name. */
@NullMarked
package dev.marmot.sqlite.apply.backup;

import org.jspecify.annotations.NullMarked;
