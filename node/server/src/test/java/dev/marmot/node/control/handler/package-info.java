@NullMarked
package dev.marmot.node.control.handler;

import org.jspecify.annotations.NullMarked;
