/** What the handlers of control calls share in all rooms: their registry, limits and failures. */
@NullMarked
package dev.marmot.node.common.calls;

import org.jspecify.annotations.NullMarked;
