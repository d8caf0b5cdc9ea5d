package dev.marmot.sqlite.feed;

/**
 * What a spool has. Immutable.
 *
 * @param oldest position after which everything is kept
 * @param newest position of the mirror
 * @param bytes of the pieces that are kept
 */
public record SpoolSpan(long oldest, long newest, long bytes) {}
