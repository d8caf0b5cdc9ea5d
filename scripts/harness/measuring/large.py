"""One transaction of very many rows that is split, while another node's application goes on writing."""
import os
import sqlite3
import time

from ..cluster import Cluster, new_nodes
from ..node import wait
from . import complete, report
from .writers import TABLE, Writers, at, times

BULK = "CREATE TABLE bulk(id INTEGER PRIMARY KEY, name TEXT, n INTEGER, body TEXT);"
INDEXES = [f"CREATE INDEX bulk_{i} ON bulk({columns});" for i, columns in enumerate(("name", "n", "n, name", "body"))]
SCHEMA = BULK + "".join(INDEXES)
INSERT = """INSERT INTO bulk(name, n, body) WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < ?)
    SELECT hex(randomblob(10)), random() % 100000, hex(randomblob(50)) FROM c"""
PART = 1000  # rows; about what fits into the time for which Marmot holds the lock
RESTS = 0.010  # seconds between two writes
LONGEST_WAIT = 300  # milliseconds, of 999 in 1,000 writes


def _timed(db, *statement):
    started = time.perf_counter()
    db.execute(*statement)
    return time.perf_counter() - started


def _plain(path, schema):
    db = sqlite3.connect(path, isolation_level=None)
    db.executescript("PRAGMA journal_mode=WAL; PRAGMA synchronous=NORMAL; PRAGMA cache_size=-131072;" + schema)
    return db


def floors(home, rows):
    """What SQLite alone needs for one file: in transactions that are short enough, and with the indexes afterwards."""
    db = _plain(os.path.join(home, "parts.db"), SCHEMA)
    parts = [_timed(db, INSERT, (PART,)) for _ in range(rows // PART)]
    report(f"SQLite alone, one file, transactions of {PART} rows",
           f"{sum(parts):.1f} s; the median one takes {at(sorted(parts), 50):.0f} ms")
    db = _plain(os.path.join(home, "late.db"), BULK)
    filled, indexes = _timed(db, INSERT, (rows,)), [_timed(db, index) for index in INDEXES]
    report("SQLite alone, one file, the indexes after the rows",
           f"{filled + sum(indexes):.1f} s; one index holds the lock for up to {max(indexes):.1f} s")


def run(home, options):
    """Node 1 writes the large transaction, the application of node 2 small ones: how long does it wait for the lock?"""
    rows = options.large_rows
    nodes = new_nodes(home, 3)
    for node in nodes:
        node.create(SCHEMA + TABLE)
        node.options.append("--large-transactions=split")
    with Cluster(nodes) as cluster:
        cluster.start()
        db = nodes[0].connect()
        with Writers(nodes[1:2], RESTS) as writers:
            started = time.perf_counter()
            db.execute(INSERT, (rows,))
            written = time.perf_counter() - started
            for node in nodes[1:]:
                wait(lambda db=node.connect(): complete(db, rows), "the large transaction", 1800, 0.2)
            took = time.perf_counter() - started
        waits = writers.waits[2]
        p999 = at(sorted(waits), 99.9)
        report(f"one transaction of {rows} rows, four indexes",
               f"written in {written:.1f} s, on all after {took:.1f} s = {rows / took:,.0f} rows/s")
        report(f"another application's wait for the lock, {len(waits)} writes", times(waits),
               f"p99.9 <= {LONGEST_WAIT} ms", p999 <= LONGEST_WAIT)
        report("its whole writes", writers.told())
        report("longest time that Marmot held the lock",
               ", ".join(f"{node.status()['longestApplyMillis']} ms" for node in nodes[1:]))
        report("peak memory of the three nodes", ", ".join(f"{n.memory('VmHWM'):.0f} MiB" for n in nodes))
    floors(home, rows)
