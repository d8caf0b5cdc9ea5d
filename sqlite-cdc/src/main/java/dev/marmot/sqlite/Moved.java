package dev.marmot.sqlite;

/** A row as its origin inserted it, and where it belongs. Immutable. */
public record Moved(RowImage from, RowImage to) {}
