/** Tests of {@code dev.marmot.sqlite.file.scratch}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.file.scratch;
