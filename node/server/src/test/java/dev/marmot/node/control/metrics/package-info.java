/** What is measured, and what the documents say of it. */
@NullMarked
package dev.marmot.node.control.metrics;

import org.jspecify.annotations.NullMarked;
