/**
 * Migrates a node of format 1 at its first start with this version (docs/operations/upgrade.md).
 */
@NullMarked
package dev.marmot.node.upgrade;

import org.jspecify.annotations.NullMarked;
