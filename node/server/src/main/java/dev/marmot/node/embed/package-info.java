/** Marmot inside an application on the JVM: {@link dev.marmot.node.embed.Marmot}. */
@NullMarked
package dev.marmot.node.embed;

import org.jspecify.annotations.NullMarked;
