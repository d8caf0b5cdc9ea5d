/** Tests of the hooks on real files. */
@NullMarked
package dev.marmot.sqlite.file.triggers;

import org.jspecify.annotations.NullMarked;
