/**
 * Schema changes: what an application did to the schema of its file, told so that it can be done to
 * the files of all other nodes, and what becomes of changes that were made at the same time
 * (docs/internals/schema.md).
 *
 * <p>{@link dev.marmot.sqlite.file.ddl.FileSchema} is a schema with identities instead of names,
 * {@link dev.marmot.sqlite.file.ddl.SchemaChange} is what travels. Both are immutable, and may be
 * used by any thread.
 */
@NullMarked
package dev.marmot.sqlite.file.ddl;

import org.jspecify.annotations.NullMarked;
