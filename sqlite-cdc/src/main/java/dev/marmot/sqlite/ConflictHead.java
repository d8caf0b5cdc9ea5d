package dev.marmot.sqlite;

/**
 * What tells an entry of the conflict log from all others, on every node. Immutable.
 *
 * @param id of the entry in the log that it was read from
 * @param winningOrigin no part of the identity: a row can lose to several, and a node may have met
 *     only one of them
 */
public record ConflictHead(
    long id, long position, RowKey key, String reason, int losingOrigin, int winningOrigin) {}
