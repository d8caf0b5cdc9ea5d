@NullMarked
package dev.marmot.node.common.units;

import org.jspecify.annotations.NullMarked;
