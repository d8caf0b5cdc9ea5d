@NullMarked
package dev.marmot.node.control.cli;

import org.jspecify.annotations.NullMarked;
