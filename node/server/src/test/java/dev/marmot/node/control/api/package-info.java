@NullMarked
package dev.marmot.node.control.api;

import org.jspecify.annotations.NullMarked;
