/**
 * Decides which format the members of a cluster use with each other
 * (docs/reference/formats.md#releases).
 */
@NullMarked
package dev.marmot.node.format;

import org.jspecify.annotations.NullMarked;
