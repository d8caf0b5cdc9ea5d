/**
 * Whether the file under a running node is still the one that it opened. SQLite does not notice
 * when somebody replaces, deletes, empties or overwrites it, and goes on with a mixture.
 *
 * <p>Main type: {@link dev.marmot.sqlite.capture.watch.FileWatch}, which looks; {@link
 * dev.marmot.sqlite.capture.watch.Sight} and {@link dev.marmot.sqlite.capture.watch.Content} say
 * what that means.
 */
@NullMarked
package dev.marmot.sqlite.capture.watch;

import org.jspecify.annotations.NullMarked;
