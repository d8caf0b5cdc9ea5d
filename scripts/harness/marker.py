"""What a node adds to a table's text so that SQLite takes its keys from key blocks."""
import re

MARKER = " AuToInCrEmEnT"
KEY_NAME = re.compile(r"\(([^(]+?) CoLlAtE '(?:[^']|'')*'\)")  # in a PRIMARY KEY clause


def declared(sql: str | None) -> str | None:
    """A text of sqlite_schema as the application wrote it. Its own AUTOINCREMENT, in any other spelling, stays."""
    return sql and KEY_NAME.sub(r"\1", sql.replace(MARKER, ""))
