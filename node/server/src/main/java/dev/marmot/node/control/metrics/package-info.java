/**
 * What {@code /metrics} says, in the text format of Prometheus. {@link
 * dev.marmot.node.control.metrics.Meters} is told how long the steps of replication take; {@code
 * StateMeters} has the rest from what a node answers to its operators.
 */
@NullMarked
package dev.marmot.node.control.metrics;

import org.jspecify.annotations.NullMarked;
