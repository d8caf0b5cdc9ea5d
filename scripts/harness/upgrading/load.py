"""An application that writes on one node during an upgrade, and records its commits for the oracle."""
import contextlib
import sqlite3
import threading
from concurrent.futures import ThreadPoolExecutor

from ..node import Node, wait

SCHEMA = """
CREATE TABLE post(id INTEGER PRIMARY KEY, token TEXT UNIQUE, body TEXT);
CREATE TABLE comment(token TEXT PRIMARY KEY, post INTEGER REFERENCES post);
CREATE TABLE event(token TEXT);
CREATE TABLE total(id INTEGER PRIMARY KEY, hits INTEGER, by_1 TEXT, by_2 TEXT, by_3 TEXT);
INSERT INTO total VALUES(1, 0, '', '', '');
"""
COUNTER = "counter total.hits"


class Load:
    """A context that writes in a thread. Transactions of different nodes commute, so any order is an oracle."""

    def __init__(self, node: Node, has_primary: bool) -> None:
        self.node, self.has_primary = node, has_primary
        self.commits: list[str] = []
        self._stop = threading.Event()
        self._thread = ThreadPoolExecutor(1)
        self._outcome = self._thread.submit(self._run)

    def __enter__(self) -> "Load":
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._thread.shutdown()
        self._outcome.result()

    def await_commits(self, count: int) -> None:
        """Returns after so many further commits; an error if a write failed."""
        wanted = len(self.commits) + count
        wait(lambda: len(self.commits) >= wanted or self._outcome.done(), f"commits on {self.node.name}", 60)
        if self._outcome.done():
            self._outcome.result()

    def _run(self) -> None:
        with contextlib.closing(self.node.connect()) as db:
            db.execute("PRAGMA foreign_keys=ON")
            while not self._stop.wait(0.05):
                try:
                    self.commits.append(self._commit(db))
                except sqlite3.Error as error:
                    if not (self.has_primary and str(error).startswith("cannot write: Marmot")):
                        raise RuntimeError(f"a write on {self.node.name} failed: {error}") from error
                    db.rollback()

    def _commit(self, db: sqlite3.Connection) -> str:
        """Returns the transaction's statements, with the key that the application was told."""
        count = len(self.commits)
        token, previous, older = (f"'{self.node.number}-{count - age}'" for age in (0, 1, 20))
        db.execute("BEGIN IMMEDIATE")
        key = db.execute(f"INSERT INTO post(token, body) VALUES({token}, 'new')").lastrowid
        statements = [f"INSERT INTO comment VALUES({token}, {key})",
                      f"UPDATE post SET body='edited' WHERE token={previous}",
                      f"INSERT INTO event VALUES({token})"]
        if count % 3 == 0:
            statements += [f"DELETE FROM {table} WHERE token={older}" for table in ("comment", "post", "event")]
        elif count % 3 == 1:
            statements.append(f"UPDATE comment SET token=token||' moved' WHERE token={older}")
        statements.append(f"UPDATE total SET hits=hits+1, by_{self.node.number}={token}")
        for statement in statements:
            db.execute(statement)
        db.execute("COMMIT")
        return ";".join([f"INSERT INTO post VALUES({key}, {token}, 'new')", *statements])
