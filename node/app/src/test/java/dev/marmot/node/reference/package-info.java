/** Holds documents and style against the code. */
@NullMarked
package dev.marmot.node.reference;

import org.jspecify.annotations.NullMarked;
