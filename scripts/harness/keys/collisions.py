"""Inserts whose keys can collide. A row may be renumbered, but none may be lost or get another parent."""
import contextlib
import time

from ..node import Node
from . import judge
from .shop import LINES, ORDERS, ROWS, SCHEMA, Clerk, Shop
from .trial import Outcome, Trial

AROUND_REBUILD = 2  # seconds
BULK_ROUNDS = 1


def rebuild(trial: Trial) -> Outcome:
    """Node 1 rebuilds the parent table and node 2 the child table, from the application's own definitions."""
    trial.create(SCHEMA)
    trial.start()
    with Shop(trial.nodes) as shop:
        with shop.writing(Clerk.atomic_order):
            for node, table, columns in zip(trial.nodes, ("orders", "lines"), (ORDERS, LINES)):
                time.sleep(AROUND_REBUILD)
                _rebuild(node, table, columns.replace("name TEXT", "name TEXT NOT NULL"))
            time.sleep(AROUND_REBUILD)
        return trial.compare(shop.acknowledged(), ROWS, judge.kept_or_renumbered)


def _rebuild(node: Node, table: str, columns: str) -> None:
    with contextlib.closing(node.connect()) as db:
        db.executescript(f"""BEGIN IMMEDIATE; CREATE TABLE new_{table}({columns});
            INSERT INTO new_{table} SELECT * FROM {table}; DROP TABLE {table};
            ALTER TABLE new_{table} RENAME TO {table}; COMMIT""")


def overrun(trial: Trial) -> Outcome:
    """Statements of many rows on all nodes: first while Marmot runs, then while it is stopped."""
    trial.create(SCHEMA)
    trial.start()
    with Shop(trial.nodes) as shop:
        shop.repeat(Clerk.bulk_order, BULK_ROUNDS)
        outcome = trial.compare(shop.acknowledged(), ROWS, judge.kept_or_renumbered)
        if outcome.problems:
            return outcome
        trial.on_all(Node.stop)
        shop.repeat(Clerk.bulk_order, BULK_ROUNDS)
        trial.start()
        outcome = trial.compare(shop.acknowledged(), ROWS, judge.kept_or_renumbered)
    if not outcome.renumbered:
        outcome.problems.append("no row was renumbered, so the statements are too small to test that")
    return outcome
