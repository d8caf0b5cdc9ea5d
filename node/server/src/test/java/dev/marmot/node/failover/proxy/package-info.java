@NullMarked
package dev.marmot.node.failover.proxy;

import org.jspecify.annotations.NullMarked;
