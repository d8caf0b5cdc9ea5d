"""What Marmot's hooks cost an application's own writes: the same work on a file with and without them.

hooks.c writes through the system's libsqlite3 to two copies of one file, with and without hooks, in turns: machines
are noisy, and so the noise meets both. Nothing else runs: a node puts the hooks into the file, and is stopped before.
"""
import argparse
import contextlib
import os
import shutil
import sqlite3
import statistics
import subprocess
import sys
from typing import NamedTuple

from .. import command, compiling
from ..cluster import Cluster, new_nodes
from ..marker import MARKER
from ..node import wait

FILLED = 100_000
COLUMNS = "id INTEGER PRIMARY KEY, name TEXT{}, body TEXT, n INTEGER, r REAL"
SCHEMA = (f"CREATE TABLE item({COLUMNS.format('')}); CREATE TABLE copy({COLUMNS.format('')});"
          f"CREATE TABLE person({COLUMNS.format(' UNIQUE')})")
FILL = """INSERT INTO {}(name, body, n, r) WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < ?)
    SELECT hex(randomblob(15)), hex(randomblob(50)), i, i / 7.0 FROM c"""


class Workload(NamedTuple):
    """What hooks.c does by this name, the most that the ratio may be, and the share of --rows that it writes."""
    name: str
    what: str
    most: float
    share: float


WORKLOADS = [
    Workload("insert", "prepared inserts of 150-byte rows, transactions of 1,000", 1.4, 1.0),
    Workload("select", "INSERT ... SELECT of 150-byte rows", 2.0, 1.0),
    Workload("update", "updates of random rows, transactions of 1,000", 1.2, 1.0),
    Workload("single", "commits of one row", 1.1, 0.02),
    Workload("unique", "prepared inserts, one secondary UNIQUE index", 2.5, 1.0),
]


def options():
    """Those of scripts/check trigger-cost."""
    made = command.parser("check trigger-cost", """\
What Marmot's hooks cost an application's own writes: the same work on a file with and without them,
in turns, with the most that each ratio may be.

Needs the built jar, a C compiler and sqlite3.h (Debian: gcc libsqlite3-dev). Exit code 0: every ratio
is within its bar.""")
    made.add_argument("--runs", type=int, default=9, help="of which the medians are taken (%(default)s)")
    made.add_argument("--rows", type=int, default=FILLED, help="that a workload writes, at most 100000 (%(default)s)")
    made.add_argument("--hooked", help=argparse.SUPPRESS)  # a command that puts other hooks into the file
    return made


def hook(node, other):
    """Puts the hooks into the node's file, by running it until they are there."""
    if other:
        subprocess.run([*other.split(), node.db], check=True)
    else:
        with Cluster([node]):
            node.start()
            wait(lambda: hooked_tables(node.db) == 3 or node.failure(), "the hooks", 300)
            node.stop()
    db = node.connect()
    busy = db.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()[0]  # the runs copy the file without its WAL
    db.close()
    if busy:
        raise RuntimeError(f"another program still uses {node.db}")


def hooked_tables(path):
    """How many of the application's tables have Marmot's triggers."""
    db = sqlite3.connect(f"file:{path}?mode=ro", uri=True, timeout=30)
    try:
        return db.execute("SELECT count(DISTINCT tbl_name) FROM sqlite_schema"
                          " WHERE type='trigger' AND name GLOB '__marmot*'"
                          " AND tbl_name NOT GLOB '__marmot*'").fetchone()[0]
    finally:
        db.close()


def _declaration(path):
    with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True)) as db:
        return db.execute("SELECT sql FROM sqlite_schema WHERE name='item'").fetchone()[0]


def sample(program, bases, home, workload, rows):
    """Microseconds per row: (clock, processor) without and (clock, processor) with hooks."""
    copies = []
    for base, name in zip(bases, ("run-plain.db", "run-hooked.db")):
        path = os.path.join(home, name)
        for suffix in ("", "-wal", "-shm"):
            if os.path.exists(path + suffix):
                os.remove(path + suffix)
        shutil.copyfile(base, path)
        with open(path, "rb") as copy:
            os.fsync(copy.fileno())  # writing the copy is not the workload's
        copies.append(path)
    done = subprocess.run([program, *copies, workload.name, str(rows)], check=True, stdout=subprocess.PIPE,
                          text=True)
    figures = [float(figure) / 1000 for figure in done.stdout.split()]
    return figures[:2], figures[2:]


def compare(program, bases, home, workload, chosen):
    """Prints the medians of a workload; whether they are within the bar."""
    rows = max(1, int(min(chosen.rows, FILLED) * workload.share))
    pairs = [sample(program, bases, home, workload, rows) for _ in range(chosen.runs + 1)][1:]  # the first warms up
    figures = []
    for kind in (0, 1):
        figures += [statistics.median(pair[side][kind] for pair in pairs) for side in (0, 1)]
        figures.append(statistics.median(pair[1][kind] / pair[0][kind] for pair in pairs))
    plain, hooked, ratio = figures[:3]
    good = ratio <= workload.most and (workload.name != "insert" or hooked - plain <= 1)
    print(f"{workload.what:<58}{plain:8.2f}{hooked:8.2f}{ratio:8.2f}{workload.most:7.1f}"
          f"{figures[3]:9.2f}{figures[4]:8.2f}{figures[5]:8.2f}{'' if good else '  MISSED'}", flush=True)
    return good


def bench(home, chosen):
    """All workloads; whether every one is within its bar."""
    program = compiling.compiled("measuring/hooks.c", os.path.join(home, "bench"), "-lsqlite3",
                                 needs="gcc libsqlite3-dev")
    node, _ = new_nodes(home, 2)  # a node that is alone has no key blocks
    node.create(SCHEMA)
    db = node.connect()
    for table in ("item", "person"):
        db.execute(FILL.format(table), (FILLED,))
    db.execute("PRAGMA wal_checkpoint(TRUNCATE)")
    db.close()
    plain = os.path.join(home, "plain.db")
    shutil.copyfile(node.db, plain)
    hook(node, chosen.hooked)
    found = [hooked_tables(plain), hooked_tables(node.db)]
    if found != [0, 3]:
        raise RuntimeError(f"{found} tables have hooks in the two files instead of [0, 3]")
    if not chosen.hooked and MARKER not in _declaration(node.db):
        raise RuntimeError("the tables have no key blocks")
    print(f"medians of {chosen.runs} runs; processor time tells more than the clock where others work, too")
    print(f"{'':<58}{'us per row, clock':>24}{'':>7}{'processor':>18}")
    print(f"{'':<58}{'plain':>8}{'hooks':>8}{'ratio':>8}{'bar':>7}{'plain':>9}{'hooks':>8}{'ratio':>8}")
    good = [compare(program, (plain, node.db), home, workload, chosen) for workload in WORKLOADS]
    return all(good)


def main():
    """scripts/check trigger-cost."""
    chosen = options().parse_args()
    with command.folder(chosen.dir, "bench") as home:
        good = bench(home, chosen)
    sys.exit(0 if good else 1)
