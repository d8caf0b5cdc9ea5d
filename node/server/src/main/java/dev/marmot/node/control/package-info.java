/**
 * Only the error of a call, which keeps its name because it is part of the Java API. It lies below
 * the rooms; the room control is in the subpackages.
 */
@NullMarked
package dev.marmot.node.control;

import org.jspecify.annotations.NullMarked;
