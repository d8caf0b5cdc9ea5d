/** Tests of {@code dev.marmot.sqlite.apply.snapshot}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.apply.snapshot;
