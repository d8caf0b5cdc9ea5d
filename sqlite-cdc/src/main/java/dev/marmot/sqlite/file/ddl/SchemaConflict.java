package dev.marmot.sqlite.file.ddl;

/**
 * Something that an application did to its schema, and that is not in the common one, because
 * others changed the schema at the same time. Immutable.
 *
 * @param object name of the table, index, view or trigger
 * @param sql text that lost; empty where it is only a name that is another now
 * @param reason why, as the end of a sentence
 */
public record SchemaConflict(String object, String sql, String reason) {}
