"""Marmot is killed at random moments while a large table changes, and applications go on writing."""
import json
import os
import random
import subprocess
import time

from .. import power
from ..applications import Applications
from ..cluster import Cluster, new_nodes
from ..guarantees import fates, rows
from ..node import marmot, wait
from . import judge
from .application import write

ROWS = 100_000
COLUMNS = """id INTEGER PRIMARY KEY AUTOINCREMENT, node INTEGER NOT NULL, n INTEGER NOT NULL, hits INTEGER NOT NULL,
    headline TEXT NOT NULL, total INTEGER NOT NULL, colour TEXT, size {size} NOT NULL, UNIQUE(node, n)"""
FIRST = f"""CREATE TABLE note({COLUMNS.format(size='INTEGER')});
INSERT INTO note(node, n, hits, headline, total, size)
    WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < {ROWS})
    SELECT 0, i, 0, hex(randomblob(30)), 1, 5 FROM c"""
REBUILD = """BEGIN IMMEDIATE; CREATE TABLE new_note({columns}); INSERT INTO new_note SELECT * FROM note;
DROP TABLE note; ALTER TABLE new_note RENAME TO note; COMMIT"""
CHANGES = [
    "CREATE INDEX note_headline ON note(headline)",
    REBUILD.format(columns=COLUMNS.format(size="REAL")),
    "ALTER TABLE note ADD COLUMN extra TEXT DEFAULT 'x'; CREATE INDEX note_size ON note(size, headline)",
    "ALTER TABLE note DROP COLUMN extra",
    REBUILD.format(columns=COLUMNS.format(size="INTEGER")),
]
LATEST = 6  # seconds after a change at which a node is killed


def run(home, kills, seed, cuts):
    """Kills the node of the application that changes the table, and one that follows, in turn; what is wrong.

    cuts: their servers lose their power. Then only the third node has an application that writes notes.
    """
    chance = random.Random(seed)
    nodes = new_nodes(os.path.join(home, "kills"), 3, "--shards=2", "--schema-max-hold=200ms")
    for node in nodes:
        node.create("")
        if cuts:
            node.disk = power.Disk(node.home, power.library(home))
    with Cluster(nodes) as cluster:
        cluster.start()
        _migrate(nodes[0], FIRST)
        _await_equal(nodes)
        with Applications(nodes[2:] if cuts else nodes, write) as applications:
            for number in range(kills):
                victim = nodes[0 if number % 2 == 0 else chance.randrange(1, 2 if cuts else 3)]
                _migrate(nodes[0], CHANGES[number % len(CHANGES)])
                delay = chance.uniform(0, LATEST)
                time.sleep(delay)  # the moment is what is tried
                if cuts:
                    victim.lose_power(chance)
                else:
                    victim.kill()
                victim.start()
                cluster.await_ready()
                took = _await_equal(nodes)
                print(f"kill {number + 1}: node {victim.number} {delay:.1f} s after a change, equal {took:.0f} s later",
                      flush=True)
        _await_equal(nodes)
        return _judge(nodes, applications.results)


def _migrate(node, sql):
    """In a process of the node's server, which has synced when it ends."""
    subprocess.run(["sqlite3", "-bail", node.db, ".timeout 60000", "PRAGMA synchronous=FULL", sql],
                   env=node.environment(), check=True)


def _await_equal(nodes):
    """Returns when all have one schema and each other's rows; the seconds that it took."""
    begun = time.monotonic()

    def alike():
        schemas = [judge.schema(node.db) for node in nodes]
        return all(schema == schemas[0] for schema in schemas)
    wait(alike, "the same schema on all nodes", 300, 0.2)
    for node in nodes:
        wait(lambda n=node: n.barrier(60), f"a barrier on {node.name}", 300)
    return time.monotonic() - begun


def _judge(nodes, written):
    wrong = judge.schemas({node.number: judge.schema(node.db) for node in nodes})
    wrong += [str(anomaly) for anomaly in fates.unequal({n.number: rows.read_contents(n.db) for n in nodes})]
    wrong += judge.notes(nodes[0].db, {node: notes for node, (notes, _) in written.items()}, nodes[0].conflicts())
    wrong += [f"a write on node {node} failed: {text}" for node, (_, failed) in written.items() for text in failed]
    for node in nodes:
        wrong += [f"node {node.number} holds {row}" for row in json.loads(node.ask("/api/v1/held")).get("rows", [])]
        if (integrity := rows.integrity(node.db)) != "ok":
            wrong.append(f"node {node.number} is damaged: {integrity}")
    try:
        marmot("verify", f"--pane=127.0.0.1:{nodes[0].pane}")
    except RuntimeError as e:
        wrong.append(str(e))
    return wrong
