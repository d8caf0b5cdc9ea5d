"""Migrations that seed a new table or give it a start value, on each node in turn."""
import contextlib
import sqlite3
import time
from functools import partial

from ..failover.judge import Write
from ..node import Node, wait
from .trial import Outcome, Trial

KEYS = {"plain": "INTEGER PRIMARY KEY", "auto": "INTEGER PRIMARY KEY AUTOINCREMENT"}
SEEDS = (1, 2, 3)
DELAY = 2  # seconds; Marmot has replicated the empty table by then
START = 50_000
START_LIMIT = 5  # seconds; a barrier does not wait for a start value


def seeds(trial: Trial) -> Outcome:
    """The first node migrates an empty file."""
    trial.create("")
    trial.start()
    expected: list[Write] = []
    problems = []
    for node in trial.nodes:
        with contextlib.closing(node.connect()) as db:
            expected += _seed(db, node.number)
            started = _set_start_values(db, node.number)
        trial.settle()
        with contextlib.suppress(TimeoutError):  # reported below
            wait(partial(_started, trial.nodes, started), "the start values", START_LIMIT, 0.2)
        problems += [f"{table} has the start value {START} from {node.name}, but its next key on {other.name} is {key}"
                     for table in started for other in trial.nodes if (key := _next_key(other, table)) <= START]
    tables = sorted({write.owner for write in expected})
    outcome = trial.compare(expected, " UNION ALL ".join(f"SELECT name, id, '{each}' FROM {each}" for each in tables))
    outcome.problems += problems
    return outcome


def _seed(db: sqlite3.Connection, number: int) -> list[Write]:
    """The rows as a plain file would have them. Some tables are seeded in the transaction that creates them."""
    early, late = ([f"{when}_{kind}_{number}" for kind in KEYS] for when in ("early", "late"))
    db.execute("BEGIN IMMEDIATE")
    for table, key in zip(early + late, [*KEYS.values()] * 2):
        db.execute(f"CREATE TABLE {table}(id {key}, name TEXT)")
    db.execute(f"CREATE TABLE restarted_{number}(id {KEYS['auto']}, name TEXT)")
    rows = _insert(db, early)
    db.execute("COMMIT")
    time.sleep(DELAY)
    return rows + _insert(db, late)


def _insert(db: sqlite3.Connection, tables: list[str]) -> list[Write]:
    rows = [Write(f"{table}.{key}", str(key), table) for table in tables for key in SEEDS]
    for row in rows:
        db.execute(f"INSERT INTO {row.owner}(name) VALUES(?)", (row.name,))
    return rows


def _set_start_values(db: sqlite3.Connection, number: int) -> list[str]:
    """For a table that the same transaction creates, and for an older one that has a row; their names."""
    db.executescript(f"""
        BEGIN IMMEDIATE; CREATE TABLE started_{number}(id {KEYS['auto']}, name TEXT);
        INSERT INTO sqlite_sequence VALUES('started_{number}', {START}); COMMIT;
        INSERT INTO restarted_{number}(name) VALUES('first');
        UPDATE sqlite_sequence SET seq = {START} WHERE name = 'restarted_{number}'""")
    return [f"started_{number}", f"restarted_{number}"]


def _started(nodes: list[Node], tables: list[str]) -> bool:
    return all(_next_key(node, table) > START for node in nodes for table in tables)


def _next_key(node: Node, table: str) -> int:
    """Rolls the row back: once replicated, it would raise the keys of the other nodes."""
    with contextlib.closing(node.connect()) as db:
        db.execute("BEGIN IMMEDIATE")
        return db.execute(f"INSERT INTO {table}(name) VALUES('probe')").lastrowid or 0
