"""One large transaction into a table with four random indexes, with default options, against a plain file."""
import argparse
import os
import shutil
import sqlite3
import time
from concurrent.futures import ThreadPoolExecutor

from ..cluster import Cluster, three_nodes
from ..node import Node, wait
from .large import INSERT, SCHEMA
from .turns import Figures, alternate, connect

POLL_SECONDS = 0.02
LIMIT_SECONDS = 3600


def _fill(path: str, rows: int) -> float:
    with connect(path) as db:
        db.execute("PRAGMA cache_size=-131072")
        began = time.monotonic()
        db.execute(INSERT, (rows,))
        return time.monotonic() - began


def _longest_lock(path: str, is_over: list[bool]) -> float:
    """Seconds for which a writer has had to wait. SQLite's own busy handler would sleep for longer."""
    longest, free = 0.0, time.monotonic()
    with connect(path) as db:
        db.execute("PRAGMA busy_timeout=0")
        while not is_over:
            try:
                db.execute("BEGIN IMMEDIATE")
                db.execute("ROLLBACK")
                free = time.monotonic()
            except sqlite3.OperationalError as failure:
                if "locked" not in str(failure):
                    raise
                longest = max(longest, time.monotonic() - free)
            time.sleep(POLL_SECONDS)
    return longest


def _has_rows(node: Node) -> bool:
    with connect(node.db) as db:
        return bool(db.execute("SELECT 1 FROM bulk LIMIT 1").fetchall())


def _is_settled(node: Node) -> bool:
    with connect(node.db) as db:
        return not db.execute("SELECT 1 FROM __marmot_change_log LIMIT 1 OFFSET 1").fetchall()


def _round(home: str, rows: int) -> Figures:
    nodes = three_nodes(home, SCHEMA)
    plain = os.path.join(home, "plain.db")
    shutil.copy(nodes[0].db, plain)
    with Cluster(nodes) as cluster, ThreadPoolExecutor(1) as pool:
        cluster.start()
        with connect(plain) as db:
            db.execute("PRAGMA journal_mode=WAL").fetchall()
        alone = _fill(plain, rows)
        _fill(nodes[0].db, rows)
        began = time.monotonic()
        is_over: list[bool] = []
        lock = pool.submit(_longest_lock, nodes[0].db, is_over)
        try:
            wait(lambda: all(map(_has_rows, nodes[1:])), "the large transaction", LIMIT_SECONDS, POLL_SECONDS)
            took = time.monotonic() - began
            wait(lambda: _is_settled(nodes[0]), "the origin to apply it", LIMIT_SECONDS, POLL_SECONDS)
        finally:
            is_over.append(True)
        figures = {"a plain file, s": alone,
                   "from the commit until all nodes have it, s": took,
                   "the same, times a plain file": took / alone,
                   "the same, µs per row": 1e6 * took / rows,
                   "the origin's longest write lock, s": lock.result(),
                   "peak memory of the largest node, MiB": max(node.memory("VmHWM") for node in nodes)}
        nodes[0].tell("verify")
    shutil.rmtree(home)
    return figures


def run(home: str, options: argparse.Namespace) -> None:
    """Each round has a new cluster."""
    alternate({f"{options.large_rows:,} rows": options.large_rows}, options.rounds, lambda rows: _round(home, rows))
