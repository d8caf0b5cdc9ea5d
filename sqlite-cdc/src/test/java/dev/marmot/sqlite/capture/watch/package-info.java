@NullMarked
package dev.marmot.sqlite.capture.watch;

import org.jspecify.annotations.NullMarked;
