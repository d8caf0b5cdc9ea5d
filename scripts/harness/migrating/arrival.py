"""Tells a tool that another node's migration overtook from one that found half a migration in its file."""
import contextlib
import sqlite3
import threading
from dataclasses import dataclass

from . import contents, judge
from .application import columns


@dataclass(frozen=True)
class State:
    """The columns of `note`, and whatever a tool can record its migrations in."""
    columns: frozenset[str]
    records: tuple[object, ...]


def read(db: sqlite3.Connection) -> State:
    """Reads both in one transaction."""
    db.execute("BEGIN")
    try:
        queries = ["PRAGMA user_version", *(f'SELECT * FROM "{name}"' for name in sorted(judge.tables(db))
                                            if name != "note")]
        return State(frozenset(columns(db)), tuple(db.execute(query).fetchall() for query in queries))
    finally:
        db.execute("COMMIT")


def is_atomic(path: str, before: State, done: threading.Event) -> bool:
    """Waits for other columns; whether the tool's records came with them. False if there are none when done."""
    with contextlib.closing(contents.connect(path)) as db:
        while True:
            last = done.wait(0.005)  # SQLite does not tell a reader of a commit
            now = read(db)
            if now.columns != before.columns:
                return now.records != before.records
            if last:
                return False
