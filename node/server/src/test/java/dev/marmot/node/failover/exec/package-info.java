@NullMarked
package dev.marmot.node.failover.exec;

import org.jspecify.annotations.NullMarked;
