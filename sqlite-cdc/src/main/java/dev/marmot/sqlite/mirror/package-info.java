/**
 * How the mirror decides concurrent writes (docs/internals/merging.md): it merges rows, enforces
 * constraints and keeps their history. The rules work in one transaction of {@code sqlite.apply}.
 */
@NullMarked
package dev.marmot.sqlite.mirror;

import org.jspecify.annotations.NullMarked;
