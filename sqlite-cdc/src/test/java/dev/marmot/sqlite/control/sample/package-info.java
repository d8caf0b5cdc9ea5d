@NullMarked
package dev.marmot.sqlite.control.sample;

import org.jspecify.annotations.NullMarked;
