/**
 * Finding what the application has written to full-text and R-Tree tables, which can have no
 * triggers (docs/internals/sqlite.md#search-indexes). A <i>document</i> is a row of such a table.
 *
 * <p>Main types: {@link dev.marmot.sqlite.file.document.DocumentHashes} compares documents with
 * stored hashes, and {@link dev.marmot.sqlite.file.document.WalRowids} says which ones need it.
 */
@NullMarked
package dev.marmot.sqlite.file.document;

import org.jspecify.annotations.NullMarked;
