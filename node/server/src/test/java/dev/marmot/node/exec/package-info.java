@NullMarked
package dev.marmot.node.exec;

import org.jspecify.annotations.NullMarked;
