/**
 * What a node answers to the calls of {@code control.proto}: {@link
 * dev.marmot.node.control.handler.NodeControl} names who answers which.
 */
@NullMarked
package dev.marmot.node.control.handler;

import org.jspecify.annotations.NullMarked;
