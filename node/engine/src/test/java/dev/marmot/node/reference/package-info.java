/**
 * What tests of documents share.
 *
 * <p>Main types: {@link dev.marmot.node.reference.SourceTree} reads the repository, {@link
 * dev.marmot.node.reference.ReferencePage} is a page with parts that are made from the code.
 */
@NullMarked
package dev.marmot.node.reference;

import org.jspecify.annotations.NullMarked;
