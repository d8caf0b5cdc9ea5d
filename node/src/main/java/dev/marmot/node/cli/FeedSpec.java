package dev.marmot.node.cli;

import static dev.marmot.node.cli.RunSpec.flag;
import static dev.marmot.node.cli.RunSpec.value;
import static dev.marmot.node.cli.RunSpec.values;

import dev.marmot.node.archive.KeepPolicy;
import dev.marmot.node.config.FeedOptions;
import picocli.CommandLine.Model.CommandSpec;

/** The options of {@code marmot run} for the change feed and the snapshot store. Pure functions. */
final class FeedSpec {
  private FeedSpec() {}

  static void describe(CommandSpec spec) {
    flag(
        spec,
        "feed",
        "Keep the change feed on this node, with a second copy of the rows in raft-path."
            + " A sink or a snapshot store turns it on, too.");
    value(
        spec,
        "feed-max-size",
        "SIZE",
        "How much of the feed is kept, compressed; default " + FeedOptions.DEFAULT_SIZE + ".");
    value(
        spec,
        "feed-max-age",
        "TIME",
        "For how long; default " + FeedOptions.DEFAULT_AGE.toDays() + "d.");
    values(
        spec,
        "sink",
        "DEFINITION",
        "Where the feed is delivered, as in 'audit file:/var/log/shop tables=orders';"
            + " may be repeated. See marmot feed add.");
    store(spec);
    former(spec);
  }

  private static void store(CommandSpec spec) {
    value(
        spec,
        "snapshot-store",
        "URL",
        "Where snapshots and the changes between them are kept: a directory, or, with the"
            + " program rclone, s3://BUCKET/PATH, sftp://USER@HOST/PATH,"
            + " webdavs://USER@HOST/PATH or rclone:REMOTE:PATH.");
    value(
        spec,
        "snapshot-every",
        "TIME",
        "How often a snapshot is stored; default " + FeedOptions.DEFAULT_EVERY.toHours() + "h.");
    value(
        spec,
        "snapshot-ship-every",
        "TIME",
        "How often changes are stored; default "
            + FeedOptions.DEFAULT_SHIP_EVERY.toSeconds()
            + "s.");
    value(
        spec,
        "snapshot-keep",
        "Nd/Nw/Nm",
        "Every moment of so many days, and one snapshot of so many weeks and months; default "
            + KeepPolicy.DEFAULT
            + ".");
    value(
        spec,
        "snapshot-key",
        "FILE",
        "Encrypt what is stored for the public keys of age in this file.");
    value(
        spec,
        "restore-from",
        "URL",
        "At the first start, where there is no SQLite file: take it from this snapshot store.");
  }

  private static void former(CommandSpec spec) {
    flag(spec, "enable-snapshot", "The same as restore-from with the URL of snapshot-store.");
    flag(spec, "save-snapshot", "Start, save a snapshot in snapshot-store, then end.");
    value(
        spec,
        "nats-url",
        "URL",
        "Publish the feed there, as a sink called nats. Nodes do not replicate through it.");
    value(spec, "subject-prefix", "WORDS", "With nats-url: before the table in the subjects.");
    value(spec, "stream-prefix", "NAME", "With nats-url: the name of the stream.");
    value(spec, "log-replicas", "N", "With nats-url: the replicas of that stream.");
    value(spec, "seq-map-path", "FILE", "Does nothing: the position is kept in the SQLite file.");
  }
}
