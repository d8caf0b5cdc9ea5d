/** Tests. */
@NullMarked
package dev.marmot.sqlite.file.codec;

import org.jspecify.annotations.NullMarked;
