/** Tests of this package. */
@NullMarked
package dev.marmot.node.cluster.discovery;

import org.jspecify.annotations.NullMarked;
