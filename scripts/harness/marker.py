"""The word that a node adds to a table's text so that SQLite takes its keys from key blocks."""

MARKER = " AuToInCrEmEnT"


def declared(sql: str | None) -> str | None:
    """A text of sqlite_schema as the application wrote it. Its own AUTOINCREMENT, in any other spelling, stays."""
    return sql and sql.replace(MARKER, "")
