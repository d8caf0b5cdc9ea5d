package dev.marmot.node.replication;

/**
 * What this process has done since its start. Immutable.
 *
 * @param changeSets applied, own ones included
 * @param longestMillis that applying held the write lock
 * @param splits how often what the application committed was too large for one change set
 * @param largeTransaction how far one is that is being sent or applied; else empty
 */
public record ApplyCounts(
    long changeSets, long longestMillis, long splits, String largeTransaction) {}
