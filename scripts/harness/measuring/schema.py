"""Schema changes of a large table on one node, while the applications of all nodes go on writing."""
import os
import shutil
import sqlite3
import time
from types import SimpleNamespace

from ..cluster import Cluster, new_nodes
from ..node import wait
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


def _declared(db):
    return db.execute("SELECT group_concat(sql, ';') FROM (SELECT sql FROM sqlite_schema"
                      " WHERE tbl_name = 'item' AND type <> 'trigger' AND sql NOT NULL ORDER BY name)").fetchone()[0]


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
    nodes = new_nodes(home, 3, "--replicate-schema=on")
    nodes[0].create(FILL.format(rows=options.schema_rows) + TABLE)
    for node in nodes[1:]:
        shutil.copy(nodes[0].db, node.db)
    bystander = _bystander(home)
    with Cluster(nodes) as cluster:
        cluster.start()
        files = [node.connect() for node in nodes]
        for name, sql in CHANGES.items():
            if name in options.without:
                continue
            with Writers([bystander, *nodes[1:]], RESTS) as writers:
                started = time.perf_counter()
                files[0].executescript(sql)
                made = time.perf_counter() - started
                wanted = _declared(files[0])
                wait(lambda w=wanted: all(_declared(db) == w for db in files), name, 1800, 0.1)
                took = time.perf_counter() - started
                wait(lambda: not any(db.execute(LEFT).fetchone() for db in files), "old tables to go", 1800, 0.1)
            waits = sorted(seconds for node in nodes[1:] for seconds in writers.waits[node.number])
            report(f"{name}, {options.schema_rows} rows", f"made in {made:.1f} s, on all after {took:.1f} s")
            report("other applications' wait for the lock", times(waits), f"longest <= {LONGEST_WAIT} ms",
                   at(waits, 100) <= LONGEST_WAIT)
            report("whole writes beside it, to a file without Marmot", times(writers.took[bystander.number]))
