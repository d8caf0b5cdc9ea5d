"""A node returns with a long backlog, in tables with constraints that the other nodes have written meanwhile."""
import time

from ..network import CabledNode
from ..node import wait
from .trial import Outcome, Trial, application

SIZES = (100_000, 1_000_000)
BATCH = 1_000  # rows in a transaction
CONTESTED = 100  # rows of each backlog whose UNIQUE value another node takes first
LIMIT = 1_800  # seconds
SCHEMA = """
CREATE TABLE list(id INTEGER PRIMARY KEY);
CREATE TABLE card(id INTEGER PRIMARY KEY, list INT NOT NULL REFERENCES list, place INT, body TEXT, UNIQUE(list, place));
"""
INSERT = """
WITH s(i) AS (SELECT ?2 UNION ALL SELECT i+?4 FROM s LIMIT ?3)
INSERT INTO card(list, place, body) SELECT ?1, i, printf('%0100d', i) FROM s
"""


def _cards(node: CabledNode, size: int) -> int:
    with application(node) as db:
        return db.execute("SELECT count(*) FROM card WHERE list=?", (size,)).fetchone()[0]


def _seconds(trial: Trial, size: int) -> float:
    """From the start of the node until all files have its rows."""
    healthy, _, away = trial.nodes
    away.stop()
    with application(away) as db:
        for first in range(0, size, BATCH):
            db.execute(INSERT, (size, first, BATCH, 1))
    with application(healthy) as db:
        db.execute(INSERT, (size, 0, CONTESTED, size // CONTESTED))
    begun = time.monotonic()
    away.start()
    wait(lambda: all(node.barrier(20) for node in trial.nodes), "the backlog", LIMIT)
    return time.monotonic() - begun


def backlog(trial: Trial) -> Outcome:
    """The time per row should not grow with the backlog."""
    trial.begin(SCHEMA + "".join(f"INSERT INTO list VALUES({size});" for size in SIZES))
    seconds = [_seconds(trial, size) for size in SIZES]
    problems = [f"{node.name} has {found:,} of {size:,} cards"
                for node in trial.nodes for size in SIZES if (found := _cards(node, size)) != size]
    return trial.outcome("; ".join(f"{size:,} rows in {took:.0f} s" for size, took in zip(SIZES, seconds)), problems)
