"""The nodes take turns, and each sees the rows of the last turn before it inserts. That wastes the most keys.

The tables begin at the key from which blocks are small.
"""
import contextlib
import sqlite3
from dataclasses import dataclass
from functools import partial

from ..failover.judge import Write
from ..node import wait
from .trial import NODES, Outcome, Trial

SMALL_FROM = 10**9
MOST_KEYS_PER_ROW = 12.5  # leaves room for 90 million rows below 2^31


@dataclass(frozen=True)
class Pattern:
    """How one table is filled."""
    table: str
    nodes: list[int]  # by index, in the order of their turns
    rows: int = 1  # of each turn, in one transaction
    one_statement: bool = False


PATTERNS = [Pattern("up", [0, 1, 2] * 20), Pattern("down", [2, 1, 0] * 20),
            Pattern("executemany", [0, 1, 2] * 4, 200), Pattern("statement", [0, 1, 2] * 4, 200, one_statement=True)]


def growth(trial: Trial) -> Outcome:
    """Reports the keys per row of each pattern."""
    trial.create("".join(f"CREATE TABLE {each.table}(id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT);"
                         f"INSERT INTO sqlite_sequence VALUES('{each.table}', {SMALL_FROM});" for each in PATTERNS))
    trial.start()
    with contextlib.ExitStack() as stack:
        files = [stack.enter_context(contextlib.closing(node.connect())) for node in trial.nodes]
        written = {each.table: _fill(files, each) for each in PATTERNS}
    outcome = trial.compare([write for writes in written.values() for write in writes],
                            " UNION ALL ".join(f"SELECT name, id, '{table}' FROM {table}" for table in written))
    ratios = {each.table: _keys_per_row(written[each.table], NODES * each.rows) for each in PATTERNS}
    outcome.remark = "keys per row: " + ", ".join(f"{table} {ratio:.1f}" for table, ratio in ratios.items())
    outcome.problems += [f"table {table} uses {ratio:.1f} keys per row, more than {MOST_KEYS_PER_ROW}"
                         for table, ratio in ratios.items() if ratio > MOST_KEYS_PER_ROW]
    return outcome


def _keys_per_row(written: list[Write], first_round: int) -> float:
    """Leaves out the first round, before which each node is at a block of its own choice."""
    keys = [int(write.key) for write in written]
    return (max(keys) - max(keys[:first_round])) / (len(keys) - first_round)


def _fill(files: list[sqlite3.Connection], pattern: Pattern) -> list[Write]:
    table = pattern.table
    written: list[Write] = []
    for turn, index in enumerate(pattern.nodes):
        db, names = files[index], [f"{table}{turn}.{row}" for row in range(pattern.rows)]
        wait(partial(_holds, db, table, len(written)), f"{len(written)} rows in {table} on node {index + 1}", 30, 0.005)
        db.execute("BEGIN IMMEDIATE")
        if pattern.one_statement:
            db.execute(f"INSERT INTO {table}(name) VALUES {', '.join(['(?)'] * len(names))}", names)
        else:
            db.executemany(f"INSERT INTO {table}(name) VALUES(?)", [(name,) for name in names])
        written += [Write(name, str(key), table) for name, key in db.execute(
            f"SELECT name, id FROM {table} WHERE name GLOB '{table}{turn}.*'")]
        db.execute("COMMIT")
    return written


def _holds(db: sqlite3.Connection, table: str, rows: int) -> bool:
    return bool(db.execute(f"SELECT count(*) = ? FROM {table}", (rows,)).fetchone()[0])
