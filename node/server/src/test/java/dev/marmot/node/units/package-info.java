@NullMarked
package dev.marmot.node.units;

import org.jspecify.annotations.NullMarked;
