/**
 * The one parser for each kind of value that operators write, shared by flags, the configuration
 * file and the environment; and pauses between attempts. No threads.
 *
 * <p>A form with two common meanings is refused rather than guessed, such as {@code 1M} for a
 * duration. Each parser throws an {@link IllegalArgumentException} that says what the value must
 * be. The caller adds the option's name and the value.
 */
@NullMarked
package dev.marmot.node.common.units;

import org.jspecify.annotations.NullMarked;
