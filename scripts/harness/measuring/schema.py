"""Schema changes of a large table on one node, while the applications of all nodes go on writing."""
import argparse
import os
import shutil
import sqlite3
import statistics
import time
from types import SimpleNamespace
from typing import NamedTuple

from ..cluster import Cluster, new_nodes
from ..marker import declared
from ..node import LAUNCHER, wait
from ..tools import output
from . import report
from .writers import TABLE, Writers, at, times

FILL = """CREATE TABLE item(id INTEGER PRIMARY KEY, name TEXT, n INTEGER, old TEXT);
INSERT INTO item(name, n, old) WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < {rows})
    SELECT hex(randomblob(30)), random() % 100000, hex(randomblob(20)) FROM c;
"""
CHANGES = {
    "ADD COLUMN": "ALTER TABLE item ADD COLUMN city TEXT DEFAULT 'Rome'",
    "CREATE INDEX": "CREATE INDEX item_name ON item(name)",
    "DROP COLUMN": "ALTER TABLE item DROP COLUMN old",
    "a rebuild": """BEGIN; CREATE TABLE new_item(id INTEGER PRIMARY KEY, name TEXT NOT NULL, n REAL, city TEXT);
        INSERT INTO new_item SELECT id, name, n, city FROM item; DROP TABLE item;
        ALTER TABLE new_item RENAME TO item; CREATE INDEX item_name ON item(name); COMMIT""",
    "DROP INDEX": "DROP INDEX item_name",
}
LEFT = "SELECT 1 FROM sqlite_schema WHERE name GLOB '__marmot_old_*'"
RESTS = 0.010  # seconds between two writes
LONGEST_WAIT = 1000  # milliseconds
COMPARED = ("ADD COLUMN", "CREATE INDEX", "a rebuild")  # with --against
WORST_RATIO = 1.2


class Seconds(NamedTuple):
    """From the start of a change on node 1."""
    everywhere: float  # until all nodes have the new schema
    finished: float  # until they have also applied all its rows and removed the old table


def _declared(db):
    return [declared(sql) for (sql,) in db.execute(
        "SELECT sql FROM sqlite_schema WHERE tbl_name = 'item' AND type <> 'trigger' AND sql NOT NULL ORDER BY name")]


def _bystander(home):
    """A file without a node: its writes wait for nothing but the disk that all share."""
    path = os.path.join(home, "alone.db")
    db = sqlite3.connect(path)
    db.execute("PRAGMA journal_mode=WAL")
    db.execute(TABLE)
    db.close()
    return SimpleNamespace(db=path, number=0)


def run(home, options):
    """The application of node 1 changes the table: how long do the others wait for the lock of their files?"""
    names = [name for name in (COMPARED if options.against else CHANGES) if name not in options.without]
    if options.against:
        _compare(home, names, options)
    else:
        _measure(home, LAUNCHER, names, options.schema_rows)


def launcher_of(jar: str, folder: str) -> str:
    """Lays a jar out as a package does, so that both builds start with the same launcher and JVM options."""
    for part in ("bin", "lib"):
        os.makedirs(os.path.join(folder, part))
    shutil.copy(jar, os.path.join(folder, "lib", "marmot.jar"))
    launcher = shutil.copy(LAUNCHER, os.path.join(folder, "bin", "marmot"))
    output(launcher, "--version")  # prepares its class archive
    return launcher


def _compare(home: str, names: list[str], options: argparse.Namespace) -> None:
    """Measures both builds in alternating order, and prints the ratios of the medians."""
    launchers = {"this": LAUNCHER, "other": launcher_of(options.against, os.path.join(home, "package"))}
    runs: dict[str, list[dict[str, Seconds]]] = {build: [] for build in launchers}
    for number in range(options.rounds):
        for build in sorted(launchers, reverse=number % 2 == 1):
            print(f"{'this build' if build == 'this' else options.against}, round {number + 1}", flush=True)
            runs[build].append(
                _measure(os.path.join(home, f"{build}-{number + 1}"), launchers[build], names, options.schema_rows))
    print(f"this build against {options.against}", flush=True)
    for name in names:
        for place, what in enumerate(("schema on all nodes", "finished on all nodes")):
            this, other = (statistics.median(each[name][place] for each in runs[build]) for build in launchers)
            report(f"{name}, {what}", f"{this:.2f} s / {other:.2f} s = {this / other:.2f}", f"<= {WORST_RATIO}",
                   this / other <= WORST_RATIO)


def _measure(home: str, launcher: str, names: list[str], rows: int) -> dict[str, Seconds]:
    """Makes these changes on a new cluster, and prints the figures of each."""
    figures = {}
    nodes = new_nodes(home, 3)
    for node in nodes:
        node.launcher = launcher
    nodes[0].create(FILL.format(rows=rows) + TABLE)
    for node in nodes[1:]:
        shutil.copy(nodes[0].db, node.db)
    bystander = _bystander(home)
    with Cluster(nodes) as cluster:
        cluster.start()
        files = [node.connect() for node in nodes]
        for name in names:
            with Writers([bystander, *nodes[1:]], RESTS) as writers:
                started = time.perf_counter()
                files[0].executescript(CHANGES[name])
                made = time.perf_counter() - started
                wait(lambda w=_declared(files[0]): all(_declared(db) == w for db in files), name, 1800, 0.02)
                took = time.perf_counter() - started
                wait(lambda: not any(db.execute(LEFT).fetchone() for db in files), "old tables to go", 1800, 0.02)
                wait(lambda: nodes[0].barrier(60), "a barrier", 1800)
                figures[name] = Seconds(took, time.perf_counter() - started)
            waits = sorted(seconds for node in nodes[1:] for seconds in writers.waits[node.number])
            report(f"{name}, {rows} rows", f"made in {made:.1f} s, on all after {took:.1f} s")
            report("other applications' wait for the lock", times(waits), f"longest <= {LONGEST_WAIT} ms",
                   at(waits, 100) <= LONGEST_WAIT)
            report("whole writes beside it, to a file without Marmot", times(writers.took[bystander.number]))
    return figures
