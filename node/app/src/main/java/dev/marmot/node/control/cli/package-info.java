/**
 * The command line. {@link dev.marmot.node.control.cli.Main} is the entry, one class per command;
 * nothing imports this package.
 */
@NullMarked
package dev.marmot.node.control.cli;

import org.jspecify.annotations.NullMarked;
