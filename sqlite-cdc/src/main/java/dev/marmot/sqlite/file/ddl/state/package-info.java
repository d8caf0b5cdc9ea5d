/**
 * What a file records about its own schema: the known schema, the changes that are not replicated
 * yet, the history, and the objects that could not be created. Capture and apply share it.
 */
@NullMarked
package dev.marmot.sqlite.file.ddl.state;

import org.jspecify.annotations.NullMarked;
