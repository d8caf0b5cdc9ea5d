package dev.marmot.sqlite.capture.watch;

/**
 * How often commits of other connections were seen. Immutable.
 *
 * @param keyless those of them that logged no key and left the schema alone
 */
public record Commits(long all, long keyless) {}
