/**
 * Converts the stored data of a node at its first start with this version
 * (docs/operations/upgrade.md).
 */
@NullMarked
package dev.marmot.node.upgrade;

import org.jspecify.annotations.NullMarked;
