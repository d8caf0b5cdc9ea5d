"""The application on a plain SQLite file: what every node must hold in the end."""
import contextlib
import sqlite3
from typing import Any

from ..node import Node


def rows(path: str, table: str) -> list[tuple[Any, ...]]:
    """The sorted rows of a table, without rowids: those of a table without a key may change."""
    with contextlib.closing(sqlite3.connect(path, timeout=60)) as db:
        return sorted(db.execute(f"SELECT * FROM {table}"))


class Oracle:
    """Is given the statements that must take effect, in the order in which the cluster must order them."""

    def __init__(self, path: str, schema: str) -> None:
        self.path = path
        self.expect(schema)

    def expect(self, sql: str) -> None:
        """Runs statements on the plain file only."""
        with contextlib.closing(sqlite3.connect(self.path)) as db:
            db.executescript(sql)

    def write(self, node: Node, sql: str) -> None:
        """Runs statements on a node's file and on the plain file."""
        node.create(sql)
        self.expect(sql)

    def check(self, nodes: list[Node]) -> None:
        """An error unless each node has the rows of the plain file in each of its tables."""
        with contextlib.closing(sqlite3.connect(self.path)) as db:
            tables = [name for name, in db.execute("SELECT name FROM sqlite_schema WHERE type='table'"
                                                   " AND name NOT LIKE 'sqlite%'")]
        for node in nodes:
            for table in tables:
                wanted, found = rows(self.path, table), rows(node.db, table)
                if found != wanted:
                    raise RuntimeError(f"{node.name}, table {table}: lacks {str(set(wanted) - set(found))[:300]},"
                                       f" and should not have {str(set(found) - set(wanted))[:300]}")
        print(f"  {len(nodes)} nodes have the rows of the plain file in {len(tables)} tables", flush=True)
