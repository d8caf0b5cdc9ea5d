@NullMarked
package dev.marmot.node.proxy;

import org.jspecify.annotations.NullMarked;
