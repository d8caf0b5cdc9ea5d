package dev.marmot.sqlite.mirror.storage;

/**
 * What a spool has. Immutable.
 *
 * @param oldest position after which everything is kept
 * @param newest position of the mirror
 * @param bytes of the pieces that are kept
 */
public record SpoolSpan(long oldest, long newest, long bytes) {}
