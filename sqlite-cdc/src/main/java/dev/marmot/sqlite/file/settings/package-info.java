/** The options that must be equal on all nodes, as the order log has them. */
@NullMarked
package dev.marmot.sqlite.file.settings;

import org.jspecify.annotations.NullMarked;
