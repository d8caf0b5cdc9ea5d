/** Statements from the command line, on machines without the {@code sqlite3} tool. */
@NullMarked
package dev.marmot.sqlite.control.shell;

import org.jspecify.annotations.NullMarked;
