/** Tests of {@code dev.marmot.sqlite.file.keys}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.file.keys;
