package dev.marmot.node.config;

import static dev.marmot.node.config.NodeOptions.flag;
import static dev.marmot.node.config.NodeOptions.value;

import dev.marmot.node.backup.store.KeepPolicy;
import dev.marmot.node.config.NodeOptions.Option;
import java.util.List;

/** The options of {@code marmot run} for the change feed and the snapshot store. Pure functions. */
final class FeedSpec {
  private FeedSpec() {}

  static void describe(List<Option> spec) {
    flag(
        spec,
        "feed",
        "Keep the change feed on this node, with a second copy of the rows in"
            + " --raft-path. Implied by a sink or snapshot store.");
    value(
        spec,
        "feed-max-size",
        "SIZE",
        "Feed retention by compressed size; default " + FeedOptions.DEFAULT_SIZE + ".");
    value(
        spec,
        "feed-max-age",
        "TIME",
        "Feed retention by age; default " + FeedOptions.DEFAULT_AGE.toDays() + "d.");
    NodeOptions.values(
        spec,
        "sink",
        "DEFINITION",
        "Feed destination, such as 'audit file:/var/log/shop tables=orders'. Repeatable."
            + " See marmot feed add.");
    store(spec);
    former(spec);
  }

  private static void store(List<Option> spec) {
    value(
        spec,
        "snapshot-store",
        "URL",
        "Destination of continuous backups: a directory or, with rclone installed,"
            + " s3://BUCKET/PATH, sftp://USER@HOST/PATH, webdavs://USER@HOST/PATH or"
            + " rclone:REMOTE:PATH.");
    value(
        spec,
        "snapshot-every",
        "TIME",
        "Interval between stored snapshots; default " + FeedOptions.DEFAULT_EVERY.toHours() + "h.");
    value(
        spec,
        "snapshot-ship-every",
        "TIME",
        "Interval between uploads of changes; default "
            + FeedOptions.DEFAULT_SHIP_EVERY.toSeconds()
            + "s.");
    value(
        spec,
        "snapshot-check-every",
        "TIME",
        "Interval between checks of the newest backup, besides the one after each stored snapshot; default "
            + FeedOptions.DEFAULT_EVERY.toHours()
            + "h.");
    value(
        spec,
        "snapshot-keep",
        "Nd/Nw/Nm",
        "Retention: days of point-in-time recovery, weekly and monthly stored snapshots;"
            + " default "
            + KeepPolicy.DEFAULT
            + ".");
    value(spec, "snapshot-key", "FILE", "Encrypt the store with the age public keys in this file.");
    value(
        spec,
        "restore-from",
        "URL",
        "At the first start, restore a missing database, or an empty --data-dir, from this snapshot store.");
    value(
        spec,
        "restore-history",
        "NAME",
        "With --restore-from, the history to restore if the store has unrelated clusters.");
  }

  private static void former(List<Option> spec) {
    flag(spec, "enable-snapshot", "Same as --restore-from with the URL of --snapshot-store.");
    flag(spec, "save-snapshot", "Start, add a stored snapshot to --snapshot-store, and exit.");
    value(
        spec,
        "nats-url",
        "URL",
        "Publish the feed to NATS, as a sink named nats. Replication does not use it.");
    value(spec, "subject-prefix", "WORDS", "Subject prefix for --nats-url.");
    value(spec, "stream-prefix", "NAME", "Stream name for --nats-url.");
    value(spec, "log-replicas", "N", "Stream replicas for --nats-url.");
    value(spec, "seq-map-path", "FILE", "Ignored. The position is stored in the database file.");
  }
}
