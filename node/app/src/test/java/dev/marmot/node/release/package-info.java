/**
 * Snapshots of releases, and the probe that takes them. The probe is compiled against each
 * release's own jar by {@code scripts/snapshot-release}, so it imports no class of Marmot.
 */
@NullMarked
package dev.marmot.node.release;

import org.jspecify.annotations.NullMarked;
