package dev.marmot.sqlite.apply.merge;

/**
 * What a merge did with the rows of one file. Immutable.
 *
 * @param written rows that were added, updated or deleted
 * @param logged rows that went to the conflict log
 */
public record MergeCounts(int node, long written, long logged) {}
