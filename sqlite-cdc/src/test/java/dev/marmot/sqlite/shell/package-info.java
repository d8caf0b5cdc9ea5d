/** Tests of {@code dev.marmot.sqlite.shell}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.shell;
