"""Applications whose writes conflict throughout an upgrade."""
import contextlib
import sqlite3
import time

from ..command import expect
from ..node import Node, wait
from .load import Load
from .oracle import rows

SCHEMA = """
CREATE TABLE tag(id TEXT PRIMARY KEY, name INTEGER UNIQUE);
CREATE TABLE note(token TEXT PRIMARY KEY, tag TEXT NOT NULL REFERENCES tag, name INTEGER);
CREATE TABLE box(id TEXT PRIMARY KEY, round INTEGER);
CREATE TABLE toy(token TEXT PRIMARY KEY, box TEXT NOT NULL REFERENCES box ON DELETE CASCADE);
"""
TABLES = ("note", "tag", "toy", "box")
ROUND = 0.5  # seconds; at five times this rate, a returning node never catches up on two cores


class Contention(Load):
    """In each round, all nodes find or create one tag and give it a note. Boxes go while other nodes fill them."""

    def _commit(self, db: sqlite3.Connection) -> str:
        time.sleep(ROUND - time.time() % ROUND)  # all nodes write at the same moment
        now = round(time.time() / ROUND)
        token = f"{self.node.number}-{len(self.commits)}"
        db.execute("BEGIN IMMEDIATE")
        db.execute("INSERT OR IGNORE INTO tag VALUES(?, ?)", (token, now))
        db.execute("INSERT INTO note SELECT ?, id, name FROM tag WHERE name=?", (token, now))
        db.execute("INSERT INTO box VALUES(?, ?)", (token, now))
        if now % 3 == self.node.number % 3:
            db.execute("DELETE FROM box WHERE round<?", (now - 2,))
        else:
            db.execute("INSERT INTO toy SELECT ?, id FROM box ORDER BY round, id LIMIT 1", (token,))
        db.execute("COMMIT")
        return token


def _state(node: Node) -> str:
    with contextlib.closing(node.connect()) as db:
        notes = db.execute("SELECT count(*) FROM note JOIN tag ON tag=id AND note.name=tag.name").fetchone()[0]
    return (f"{notes} notes under their tags, orphans {rows(node.db, 'pragma_foreign_key_check')},"
            f" {len(rows(node.db, '__marmot_held'))} rejected rows")


def check(nodes: list[Node], commits: int) -> None:
    """An error unless each note is under its tag, and no row is an orphan or rejected."""
    wanted = f"has {commits} notes under their tags, orphans [], 0 rejected rows"
    for node in nodes:
        try:
            wait(lambda it=node: f"has {_state(it)}" == wanted, "the rows", 30)
        finally:
            expect(node.name, f"has {_state(node)}", wanted)
