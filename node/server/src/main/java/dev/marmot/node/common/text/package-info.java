/**
 * Text at the edges of the process: files that people write, and output that they read. No threads.
 */
@NullMarked
package dev.marmot.node.common.text;

import org.jspecify.annotations.NullMarked;
