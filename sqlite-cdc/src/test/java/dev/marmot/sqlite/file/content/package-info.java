/** Tests of {@code dev.marmot.sqlite.file.content}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.file.content;
