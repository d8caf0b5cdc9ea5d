/**
 * Turns captured rows into patches: the merge policy, the column groups that follow from it, and
 * the before-images of pending keys (docs/internals/merging.md).
 */
@NullMarked
package dev.marmot.sqlite.capture.patch;

import org.jspecify.annotations.NullMarked;
