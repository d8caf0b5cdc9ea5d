/** The example of the documents, as an application would have it. */
@NullMarked
package dev.marmot.node.embed;

import org.jspecify.annotations.NullMarked;
