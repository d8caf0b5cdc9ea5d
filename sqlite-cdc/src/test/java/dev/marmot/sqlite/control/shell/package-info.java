/** Tests of {@code dev.marmot.sqlite.control.shell}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.control.shell;
