package dev.marmot.sqlite.migration.apply;

/**
 * What takes long when a file's schema is changed, done while the application may still write.
 * Immutable; good for one transaction.
 */
record Beforehand(Preparation tables, UnseenRows unseen) {}
