package dev.marmot.node.config;

import dev.marmot.node.backup.store.Archive;
import dev.marmot.node.backup.store.KeepPolicy;
import java.time.Duration;

/**
 * What a node does with its snapshot store. Immutable.
 *
 * @param every between two snapshots
 * @param shipEvery between two shipments of changes: so much is lost with the whole cluster
 * @param checkEvery between two checks of the newest backup
 */
public record StoreConfig(
    Archive archive, Duration every, Duration shipEvery, Duration checkEvery, KeepPolicy keep) {}
